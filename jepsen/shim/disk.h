// The simulated disk of the shim. Tracks which descriptors belong to watched files and what a power
// cut would undo, and decides which calls fail.
//
// The shim watches the data directory and the regular files directly in it. The exception is LMDB's
// reader table: it is mapped, has no durable contents, and loses its locks when any of its
// descriptors is closed. Duplicated descriptors and writes through a mapping are not tracked,
// because neither ticketd nor LMDB uses them. Reads through a mapping, such as LMDB's, cannot fail.
//
// Before the shim passes a call on to the kernel, it saves the data that the call will change. A
// killed process therefore loses nothing, as on a real machine. To simulate a power cut, the
// harness restores some of the saved data (power_cut.h).
#pragma once

#include <sys/statvfs.h>
#include <sys/types.h>
#include <sys/uio.h>

#include <cstddef>
#include <cstdint>

#include "jepsen/shim/control.h"

namespace ticketd::jepsen::shim {

/// Returns the shared memory of this process, or null if no shim directory is configured.
Control* control();

/// Blocks while the disk hangs. Then returns the errno with which the call must fail, or 0.
int fault(Operations operations);

/// Returns true if the descriptor belongs to a watched file or to the data directory.
bool watched(int descriptor);

/// Like openat().
int open_file(int directory, const char* path, int flags, mode_t mode);
int close_file(int descriptor);

/// Writes at the current position if `offset` is negative. Requires a watched descriptor.
ssize_t write_file(int descriptor, const iovec* parts, int count, off_t offset);
int truncate_file(int descriptor, off_t size);
/// Syncs a watched file or the data directory.
int sync_file(int descriptor);

int rename_file(const char* from, const char* to);
int remove_file(const char* path);

/// Like statvfs(), but reports DiskControl::free_bytes, or no space while calls fail with ENOSPC.
int stat_space(const char* path, struct statvfs* out);

}  // namespace ticketd::jepsen::shim
