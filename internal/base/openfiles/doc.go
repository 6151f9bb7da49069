// Package openfiles keeps the process within its limit of open files (RLIMIT_NOFILE).
//
// A [File] is a real file that its owners may keep for as long as they like. It uses a file descriptor while it is
// read or written, and afterwards for as long as its [Cache] has room. Then it is closed, and reopened
// on its next use. This is invisible to the owners, except that it takes time: unsynced writes are synced before the
// file is closed. If that sync fails, the owners get the error from their next write, sync or close.
//
// A Cache does not control what else the process opens. If no descriptor is left for one of its files, it
// closes others, if necessary all that are not in use.
//
// The clusters of a process share its limit, and so its Cache. Each may run in its own testing/synctest
// bubble, so a Cache and a File block only on mutexes, which unlike channels do not belong to a bubble. The mutexes are
// held during system calls, in which no virtual time passes. A Cache sleeps only when no descriptor is left.
//
// Start reading at file.go.
package openfiles
