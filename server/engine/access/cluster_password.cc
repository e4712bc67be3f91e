#include "server/engine/access/cluster_password.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/keys/task_context.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/system_string.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

bool ClusterPassword::is_shared() const {
  const ClusterStatus& cluster = task_.cluster.status;
  return in_log() || (cluster.members > 1 && cluster.version >= storage::kClusterPasswordVersion);
}

Requirepass ClusterPassword::current() const {
  return in_log() ? stored_->current : requirepass_of(task_.options.requirepass);
}

bool ClusterPassword::overlaps(const PasswordHash& password) const {
  return has_overlap() && same_password(password, *(in_log() ? stored_ : own_)->previous);
}

bool ClusterPassword::is_overlapping(const Stored& stored) const {
  return stored.overlap_s > 0 && task_.clock.now_ms() < stored.since_ms + 1000 * stored.overlap_s;
}

void ClusterPassword::note_own_change(std::string_view previous) {
  own_ = Stored{requirepass_of(task_.options.requirepass), requirepass_of(previous),
                task_.clock.now_ms(), task_.options.requirepass_overlap_s};
}

// Another password ends the overlap. The option can shorten it, but not extend it.
std::optional<ClusterPassword::Stored> ClusterPassword::own_change() const {
  if (!own_.has_value() || own_->current != requirepass_of(task_.options.requirepass))
    return std::nullopt;
  Stored limited = *own_;
  limited.overlap_s = std::min(limited.overlap_s, task_.options.requirepass_overlap_s);
  if (!is_overlapping(limited)) return std::nullopt;
  return limited;
}

bool ClusterPassword::refresh() {
  const storage::Keyspace& keyspace = task_.keyspace();
  const std::string_view text = storage::system_string(keyspace, storage::kPasswordKey);
  if (text.empty() && text_.empty()) return false;
  const bool changed = text != text_;
  if (changed) {
    text_ = text;
    stored_ = decode(text_);
  }
  changed_hlc_ = in_log()
                     ? keyspace.find(storage::kSystemDatabase, storage::kPasswordKey)->stamp().hlc
                     : storage::Hlc{0};
  return changed;
}

void ClusterPassword::replace(const Requirepass& password, int64_t overlap_s) {
  store({password, overlap_s > 0 ? current() : Requirepass(), task_.clock.now_ms(), overlap_s});
}

void ClusterPassword::limit_overlap(int64_t overlap_s) {
  CHECK(in_log());
  Stored limited = *stored_;
  limited.overlap_s = std::min(limited.overlap_s, overlap_s);
  store(limited);
}

// docs/internals/wal-format.md has the format.
std::optional<ClusterPassword::Stored> ClusterPassword::decode(std::string_view text) const {
  const std::vector<std::string_view> words = base::split(text, " ");
  if (words.size() < 5 || words[0] != incarnation_()) return std::nullopt;
  return Stored{password_of_hex(words[1]), password_of_hex(words[2]),
                base::parse_integer<int64_t>(words[3]).value_or(0),
                base::parse_integer<int64_t>(words[4]).value_or(0)};
}

void ClusterPassword::store(const Stored& stored) {
  const std::string text = base::concat(incarnation_(), " ", word_of_requirepass(stored.current),
                                        " ", word_of_requirepass(stored.previous), " ",
                                        stored.since_ms, " ", stored.overlap_s);
  keys_.change({.kind = storage::EffectKind::kSet,
                .database = storage::kSystemDatabase,
                .key = storage::kPasswordKey,
                .value = text});
}

}  // namespace kvorum::server
