// Package mirror gives each instance of a program its own copy of the user's project, so that a fault search changes no
// original. It is no sandbox: a program can still open any absolute path.
//
// A copy is a directory that stands for "/". It has the mirrored files under their absolute paths, and nothing else:
//
//	/home/ann/shop/billing/app.js  →  COPY/home/ann/shop/billing/app.js
//
// So a relative path or link leads to the same file in the copy, also through "..", and an absolute one only needs a prefix.
//
//   - tree.go reads the originals' names, and selection.go decides which of them are mirrored.
//   - contents.go reads the files once, so that all runs begin with the same ones, and links those beyond the limits.
//   - paths.go finds and changes the paths in commands and files, and templates.go places the templates.
//   - mirror.go keeps the copies that no run uses, and restore.go undoes what the previous run has changed in one.
//   - removal.go removes the copies after the search.
package mirror
