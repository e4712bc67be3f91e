// The data directory: which node it belongs to, and the lock that keeps other processes out. Its
// `identity` file holds what is fixed when the directory is born (node, incarnation, instance, hash
// seed, partition count) and the boot counter, raised and synced at every start.
// docs/internals/wal-format.md has the text. Called once at start, from any thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::storage {

struct Identity {
  // The newest version (cluster_version.h) of anything in the directory: a build that does not know
  // it refuses the directory before changing anything. At least the cluster's version; never falls.
  uint32_t version = kOldestReadVersion;
  NodeId node{0};
  Incarnation incarnation{};  // zeros: never a member of any cluster
  InstanceId instance{};
  uint64_t hash_seed = 0;
  uint32_t partition_count = 0;  // per database
  uint64_t boot = 0;             // 1 at the first start
  bool has_log = false;          // a log was begun here: if there is none now, it was lost
  // Made by a backup or a restore, and not started yet: the log will begin after the snapshot. The
  // first start draws the instance. So two nodes started on copies of one backup are two instances,
  // and neither is trusted to know what the other has voted or acknowledged.
  bool restored = false;
  // The directory is, or may be, a copy that was not made by a backup (cp, a disk image), and the
  // log does not say so yet. What the node acknowledged after the copy was made may be missing.
  bool copied = false;
  // FileSystem::birthmark of the identity file, from version 2 on. If the file has another one, the
  // directory was copied. Empty: not known. Filled in when the file is written.
  std::string birthmark;

  bool operator==(const Identity&) const = default;
};

// Keep it as long as the process uses the directory: destroying it releases the lock.
struct DataDirectory {
  std::string path;
  Identity identity;
  bool born = false;  // this start made it
  // False: the disk is full, and the changed identity is not on it yet. Until save_identity() has
  // succeeded nothing else may be written in the directory.
  bool saved = true;
  std::unique_ptr<FileLock> lock;
  bool first_start_unfinished = false;  // it ended before note_log()
};

// Opens the data directory `path` for `newborn.node`. If there is none, or an empty one, makes it
// with the contents of `newborn`, whose random members the caller has drawn; its boot is ignored. A
// restored directory becomes this node's, and takes the instance of `newborn` if it has none.
// The returned identity is durable, its boot counter raised. A directory that has a log is also
// opened if the disk is too full to write that (DataDirectory::saved). `newest`: the latest version
// that this build can read. `shared`: files of others do not keep it from being made.
// Errors say what is wrong and what to do: kUnavailable: another process holds the directory;
// kFailedPrecondition: another node's, a newer version's, or not a data directory at all;
// kDataLoss: damaged; else what the file system said.
[[nodiscard]] absl::StatusOr<DataDirectory> open_data_directory(FileSystem& files,
                                                                const std::string& path,
                                                                const Identity& newborn,
                                                                uint32_t newest = newest_version(),
                                                                bool shared = false);

// Writes the identity of a directory whose `saved` is false; its birthmark is filled in. If the
// disk is still full, shortens a spare segment to make room. kResourceExhausted: that was not
// enough. Blocks; any thread. REQUIRES: nothing is being written to the log.
[[nodiscard]] absl::Status save_identity(FileSystem& files, const std::string& path,
                                         Identity& identity);

// True if the directory is, or was, a member of a cluster.
[[nodiscard]] bool is_member(const Identity& identity);

// The functions below rewrite the identity durably: when they return OK, `directory` and the disk
// have the change. After an error the disk may have it or not; end the process. They block; any
// thread.

// Makes it a member of the cluster, which has this version. REQUIRES: !is_member,
// `incarnation` not zeros.
[[nodiscard]] absl::Status join_cluster(FileSystem& files, DataDirectory& directory,
                                        const Incarnation& incarnation, uint64_t hash_seed,
                                        uint32_t version);
// A log has been begun (call it after Wal::start, before anything is acknowledged): clears
// `restored` and `copied`, as the log now tells what follows from them. Writes nothing if there is
// nothing to change.
[[nodiscard]] absl::Status note_log(FileSystem& files, DataDirectory& directory);
// Raises the version of the directory at `path`, which has this identity. After an error the disk
// may have it or not; there is no need to end the process.
[[nodiscard]] absl::Status note_version(FileSystem& files, const std::string& path,
                                        Identity identity, uint32_t version);
// For a directory whose log was lost: gives it a new instance, as a wiped node has, and notes that
// it has no log. It stays in its cluster, but does not count as the voter that it was: the
// membership names the old instance. REQUIRES: no segment is left in it: those of the old instance
// would be refused.
[[nodiscard]] absl::Status renew_instance(FileSystem& files, DataDirectory& directory,
                                          const InstanceId& instance);

// Begin and finish a directory that a server can be started on. Between the two calls the caller
// puts its one snapshot (and a cluster's `birth`) there, durably. No start accepts a directory with
// files but no identity, so an unfinished one is never used. They block; any thread.

// Makes the directory. kAlreadyExists: there is one that is not empty.
[[nodiscard]] absl::Status begin_restored_directory(FileSystem& files, const std::string& path);
// Writes `identity`, marked as restored; its instance, boot counter and log flag are reset.
[[nodiscard]] absl::Status finish_restored_directory(FileSystem& files, const std::string& path,
                                                     Identity identity);

// Removes the files of a directory that could not be finished. Does nothing if it has an identity:
// then somebody else has finished it.
[[nodiscard]] absl::Status remove_restored_directory(FileSystem& files, const std::string& path);

// Reads the identity file without lock or change, for tools. kNotFound if there is none.
[[nodiscard]] absl::StatusOr<Identity> read_identity(FileSystem& files, const std::string& path);

// A random id as files, messages and log lines show it.
[[nodiscard]] std::string hex(const std::array<uint8_t, 16>& id);

}  // namespace kvorum::storage
