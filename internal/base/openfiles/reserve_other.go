//go:build !linux

package openfiles

import "os"

func preallocate(*os.File, int64, int) {}
