// Reads the commands of an append-only file of Redis or Valkey: arrays of strings as in RESP, and
// between them lines that begin with '#' ("#TS:1700000000"). In memory is one command and a piece
// of the file. One thread; blocks on the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/rdb/rdb_input.h"

namespace kvorum::storage {

class AofReader {
 public:
  static constexpr uint64_t kMaxArguments = uint64_t{16} << 20;
  static constexpr uint64_t kMaxCommandBytes = uint64_t{2047} << 20;
  static constexpr size_t kMaxAnnotationBytes = 1024;

  enum class Found : uint8_t {
    kCommand,
    kEnd,
    kCutShort,  // the file ends inside a command, as after a crash
  };

  // Reads from the current position of `input`, which must outlive this. `path`: for errors.
  AofReader(RdbInput& input, std::string path) : input_(input), path_(std::move(path)) {}

  // Errors name the file and the offset. kDataLoss: damaged; kFailedPrecondition: a command above
  // the limits; else what the file system said. REQUIRES: only commands were found so far.
  [[nodiscard]] absl::StatusOr<Found> next();
  // The current command's name and arguments. Valid until next().
  [[nodiscard]] std::span<const std::string_view> arguments() const { return arguments_; }
  // The file offset of the current command, even if it is truncated.
  [[nodiscard]] uint64_t offset() const { return input_.offset(); }
  // How many bytes of the current command the file contains.
  [[nodiscard]] uint64_t bytes() const { return bytes_; }

 private:
  // These return false at an error, which is then in status_, and where the file ends.
  bool skip_annotations();
  bool take_command();
  bool take_count(char kind, uint64_t& count);
  bool take_argument();
  bool fail(absl::StatusCode code, std::string_view why);

  RdbInput& input_;
  const std::string path_;
  size_t bytes_ = 0;  // of the command so far; they stay in the input until the next one
  std::vector<std::pair<uint32_t, uint32_t>> places_;  // of its arguments: offset and size
  std::vector<std::string_view> arguments_;
  absl::Status status_;
};

}  // namespace kvorum::storage
