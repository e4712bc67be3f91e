// Turns a file into parts that the loop takes one by one. The background thread makes them, a few
// ahead. Belongs to the loop.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/host/host.h"

namespace kvorum::server {

// Created, used and destroyed on the background thread.
class PartMaker {
 public:
  virtual ~PartMaker() = default;
  // Does some milliseconds of work, and appends the parts that are finished: perhaps none. False:
  // those were the last.
  virtual absl::StatusOr<bool> step(std::vector<std::string>& parts) = 0;
};

class BackgroundParts {
 public:
  using Open = std::function<absl::StatusOr<std::unique_ptr<PartMaker>>()>;

  // Queues the call of `open` at once. This object may be destroyed at any time.
  BackgroundParts(Host& host, Open open);
  BackgroundParts(const BackgroundParts&) = delete;
  BackgroundParts& operator=(const BackgroundParts&) = delete;
  ~BackgroundParts() { release_file(); }

  // nullopt: none is ready now.
  std::optional<std::string> next();
  // True once the PartMaker has finished or failed. The loop may then read data shared with it.
  [[nodiscard]] bool made() const { return work_ == nullptr; }
  // next() has given out everything.
  [[nodiscard]] bool finished() const { return made() && parts_.empty() && status_.ok(); }
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  struct Work;

  void make_more();
  void job_done();
  void release_file();

  Host& host_;
  std::shared_ptr<Work> work_;
  bool busy_ = false;  // a background job is in progress
  std::deque<std::string> parts_;
  absl::Status status_;
};

}  // namespace kvorum::server
