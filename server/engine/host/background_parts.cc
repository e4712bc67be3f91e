#include "server/engine/host/background_parts.h"

#include <utility>

namespace kvorum::server {

// The background thread's while a job is out, except for `owner`.
struct BackgroundParts::Work {
  void step() {
    if (maker == nullptr) {
      absl::StatusOr<std::unique_ptr<PartMaker>> opened = open();
      more = opened.status().ok() ? absl::StatusOr<bool>(true) : opened.status();
      if (!opened.ok()) return;
      maker = *std::move(opened);
    }
    more = maker->step(parts);
  }

  BackgroundParts* owner = nullptr;  // null: it needs no more
  Open open;
  std::unique_ptr<PartMaker> maker;
  std::vector<std::string> parts;
  absl::StatusOr<bool> more;
};

BackgroundParts::BackgroundParts(Host& host, Open open)
    : host_(host), work_(std::make_shared<Work>()) {
  work_->owner = this;
  work_->open = std::move(open);
  make_more();
}

std::optional<std::string> BackgroundParts::next() {
  if (parts_.empty()) return std::nullopt;
  std::string part = std::move(parts_.front());
  parts_.pop_front();
  make_more();
  return part;
}

void BackgroundParts::make_more() {
  constexpr size_t kPartsAhead = 8;
  if (work_ == nullptr || busy_ || parts_.size() >= kPartsAhead) return;
  busy_ = true;
  host_.run(
      Lane::kBackground, [work = work_] { work->step(); },
      [work = work_] {
        if (work->owner != nullptr) work->owner->job_done();
      });
}

void BackgroundParts::job_done() {
  busy_ = false;
  // Not a copy: that would share its text with the background thread, which destroys the work.
  const absl::StatusOr<bool> more = std::exchange(work_->more, false);
  status_ = more.status();
  if (!status_.ok()) {
    parts_.clear();
    return release_file();
  }
  for (std::string& part : std::exchange(work_->parts, {})) parts_.push_back(std::move(part));
  *more ? make_more() : release_file();
}

// Closing a file that has lost its name frees its blocks, which takes too long for the loop.
void BackgroundParts::release_file() {
  if (work_ == nullptr) return;
  work_->owner = nullptr;
  host_.run(
      Lane::kBackground, [work = std::exchange(work_, nullptr)] { work->maker = nullptr; }, [] {});
}

}  // namespace kvorum::server
