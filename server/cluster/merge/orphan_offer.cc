#include "server/cluster/merge/orphan_offer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/buffers.h"
#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "storage/keyspace/orphan_record.h"
#include "storage/log/orphan_file.h"

namespace kvorum::server {

using storage::kNobody;
using storage::NodeId;

bool OrphanOffer::active() const {
  return cluster_.started() && listed_ && cluster_.merges() && !log_.disk().closing();
}

void OrphanOffer::start() {
  auto found = std::make_shared<absl::StatusOr<std::vector<std::string>>>();
  host_.run(
      Lane::kBackground,
      [this, found, directory = log_.disk().directory()] {
        *found = storage::list_orphan_files(host_.file_system(), directory);
      },
      [this, found] {
        listed_ = true;
        if (found->ok()) {
          // Files that were saved meanwhile are in both lists.
          for (std::string& path : **found) {
            if (std::find(files_.begin(), files_.end(), path) == files_.end()) {
              files_.push_back(std::move(path));
            }
          }
          std::sort(files_.begin(), files_.end());
        } else {
          host_.log(LogLevel::kError,
                    base::concat("cannot search the data directory for orphaned records: ",
                                 found->status().message()));
        }
        step();
      });
}

void OrphanOffer::saved(std::string path) {
  if (std::find(files_.begin(), files_.end(), path) != files_.end()) return;
  files_.push_back(std::move(path));
  step();
}

void OrphanOffer::tell_files_left() {
  // Once told that no files are left, the leader may drop its tombstones. So wait until this log
  // agrees with the leader's, and the records that were cut are saved.
  if (cluster_.leads() || log_.last().term != cluster_.term() || log_.disk().saves_orphans())
    return;
  if (told_ == cluster_.leader() && told_term_ == cluster_.term() && told_files_ == files_left()) {
    return;
  }
  PeerLink* link = cluster_.ready_link(cluster_.leader());
  if (link == nullptr) return;
  told_ = cluster_.leader();
  told_term_ = cluster_.term();
  told_files_ = files_left();
  link->send(peer::Orphans{told_term_, told_files_, {}});
}

void OrphanOffer::leader_changed() {
  asked_ = kNobody;
  again_at_us_ = 0;
  step();
}

void OrphanOffer::link_ready(NodeId peer) {
  if (!cluster_.started() || peer != cluster_.leader()) return;
  asked_ = told_ = kNobody;
  step();
}

void OrphanOffer::link_lost(NodeId peer) {
  if (asked_ == peer) asked_ = kNobody;
  if (told_ == peer) told_ = kNobody;
}

void OrphanOffer::step() {
  if (!active()) return;
  tell_files_left();
  if (files_.empty() || busy_) return;
  if (!loaded_) return load();
  if (offered_ == records_.size()) return file_done();
  const NodeId self = cluster_.identity().node;
  const int64_t now_us = clock_.monotonic_us();
  if (asked_ == self) {
    if (!cluster_.leads() || cluster_.term() != asked_term_) {
      asked_ = kNobody;
    } else if (log_.commit().lsn >= own_judged_.gate) {
      return answered(own_judged_);
    }
  } else if (asked_ != kNobody && now_us - asked_us_ > kAnswerUs) {
    asked_ = kNobody;
  }
  if (asked_ == kNobody && now_us >= again_at_us_) offer_some();
}

void OrphanOffer::load() {
  busy_ = true;
  auto read = std::make_shared<absl::StatusOr<storage::MergeableRecords>>();
  host_.run(
      Lane::kBackground,
      [this, read, path = files_.front(), identity = cluster_.identity()] {
        bool allowed = false;
        const auto records =
            storage::read_orphan_file(host_.file_system(), path, identity, &allowed);
        if (records.ok()) {
          *read = storage::mergeable_records(*records, allowed);
        } else {
          *read = records.status();
        }
      },
      [this, read] {
        busy_ = false;
        if (!read->ok()) {
          host_.log(LogLevel::kError,
                    base::concat("ALARM: orphaned records cannot be offered to the leader: ",
                                 read->status().message()));
          return next_file();
        }
        loaded_ = true;
        records_ = std::move((*read)->records);
        offered_ = 0;
        merged_ = lost_ = 0;
        kept_ = (*read)->kept;
        step();
      });
}

void OrphanOffer::offer_some() {
  PeerLink* link = cluster_.ready_link(cluster_.leader());
  if (!cluster_.leads() && (link == nullptr || link->full())) return;
  const std::string_view rest = std::string_view(records_).substr(offered_);
  chunk_bytes_ = 0;
  for (std::string_view bytes = rest; !bytes.empty();) {
    const storage::RecordView record = storage::take_record(bytes);
    if (chunk_bytes_ > 0 && chunk_bytes_ + record.bytes.size() > kChunkBytes) break;
    chunk_bytes_ += record.bytes.size();
    chunk_last_ = {record.header.term, record.header.lsn};
  }
  asked_term_ = cluster_.term();
  asked_us_ = clock_.monotonic_us();
  if (cluster_.leads()) return offer_to_self();
  asked_ = cluster_.leader();
  link->send_bulk(
      peer::Orphans{asked_term_, files_left(), std::string(rest.substr(0, chunk_bytes_))});
}

void OrphanOffer::offer_to_self() {
  const auto judged = own_.merge(std::string_view(records_).substr(offered_, chunk_bytes_));
  if (!judged.has_value()) {
    again_at_us_ = asked_us_ + kComeAgainUs;
    return;
  }
  asked_ = cluster_.identity().node;
  own_judged_ = *judged;
}

void OrphanOffer::receive(NodeId from, const peer::OrphansAck& ack) {
  if (asked_ == kNobody || from != asked_ || ack.term != asked_term_) return;
  if (ack.refused) {
    asked_ = kNobody;
    again_at_us_ = clock_.monotonic_us() + kComeAgainUs;
  } else if (ack.last == chunk_last_) {
    answered({ack.last, ack.merged, ack.lost, ack.kept, {}});
  }
}

void OrphanOffer::answered(const OrphanMerge::Judged& judged) {
  asked_ = kNobody;
  offered_ += chunk_bytes_;
  merged_ += judged.merged;
  lost_ += judged.lost;
  kept_ += judged.kept;
  step();
}

void OrphanOffer::file_done() {
  busy_ = true;
  auto renamed = std::make_shared<absl::StatusOr<std::string>>();
  host_.run(
      Lane::kBackground,
      [this, renamed, directory = log_.disk().directory(), path = files_.front()] {
        *renamed = storage::mark_offered(host_.file_system(), directory, path);
      },
      [this, renamed] {
        busy_ = false;
        const std::string told =
            base::concat(merged_, " merged, ", lost_, " outdated or already merged, ", kept_,
                         " that cannot be merged");
        if (renamed->ok()) {
          host_.log(LogLevel::kWarning,
                    base::concat("the leader has processed the orphaned records of ",
                                 files_.front(), ": ", told, "; they are kept in ", **renamed));
        } else {
          host_.log(LogLevel::kError,
                    base::concat("the leader has processed the orphaned records of ",
                                 files_.front(), ": ", told,
                                 "; the file could not be renamed, and is offered again at "
                                 "the next start: ",
                                 renamed->status().message()));
        }
        next_file();
      });
}

void OrphanOffer::next_file() {
  files_.pop_front();
  loaded_ = false;
  base::clear_and_free(records_);
  step();
}

}  // namespace kvorum::server
