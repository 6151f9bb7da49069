//go:build !linux

package openfiles

import "os"

func reserve(*os.File, int64, int) {}
