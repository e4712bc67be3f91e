// All channels of a region's leader: greets them, makes each a link or a join, passes their
// messages on, and ends those that must not go on. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/regions/joining/copy_giver.h"
#include "server/regions/joining/copy_taker.h"
#include "server/regions/links/directory_check.h"
#include "server/regions/links/link.h"
#include "server/regions/links/notices.h"
#include "server/regions/time/region_time.h"

namespace kvorum::server {

class Links {
 public:
  struct Parts {
    Node& node;
    Ledger& ledger;
    OwnNote& note;
    const Merger& merger;
    RegionTime& time;
    RegionAlarms& alarms;
  };
  // This region has learnt that it must serve no more.
  struct Verdict {
    storage::RegionStage stage;
    std::string reason;
  };

  // `directory_checked`: see DirectoryCheck.
  Links(const Parts& parts, bool& directory_checked);
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;
  ~Links();

  // --- See RegionConnections::Events. REQUIRES: the ledger knows what is committed.
  void opened(std::shared_ptr<RegionChannel> channel);
  void received(RegionChannel& channel, std::string message);
  void closed(RegionChannel& channel, std::string_view reason);
  [[nodiscard]] bool wanted(std::string_view name) const;

  // By the id of the region.
  [[nodiscard]] const std::vector<Link*>& all() const { return links_; }
  [[nodiscard]] Link* find(storage::RegionId region) const;
  [[nodiscard]] bool any_behind() const;
  // It has made no record yet, but gets its copy or catches up.
  [[nodiscard]] bool is_joining(storage::RegionId region) const;
  // A region that the removed primary had admitted, and that still asks for its copy. Each is
  // returned once.
  [[nodiscard]] std::optional<storage::RegionId> take_stranded_joiner() {
    return std::exchange(stranded_joiner_, std::nullopt);
  }
  // Ends it with an alarm at both ends.
  void refuse(const Link& link, std::string text);
  // Call it when the table has changed: nothing more may be taken from a removed region.
  void follow_table();

  // Sends records, copies and statuses. `round`: see Link::send_status. True: there is more to do
  // at once.
  bool send(uint64_t round, bool may_write, TimeSlice& time);
  // Logs a part of this region's copy, if one waits. True if it has.
  bool take_copy();
  // `takes`: see Link::overdue.
  void tick(bool takes);

  [[nodiscard]] const std::optional<Verdict>& verdict() const { return verdict_; }
  // The data directory is a copy, and the others have not confirmed yet that it lacks nothing.
  [[nodiscard]] bool directory_unverified() const { return directory_check_.pending(); }
  DirectoryCheck& directory_check() { return directory_check_; }
  [[nodiscard]] const KeyCheckCounts& key_checks() const { return key_checks_; }
  [[nodiscard]] const Notices& notices() const { return notices_; }

 private:
  struct Contact {
    std::shared_ptr<RegionChannel> channel;
    link::Hello ours;
    std::optional<link::Hello> theirs = {};
    // One of these, once they are greeted.
    std::unique_ptr<Link> link = {};
    std::unique_ptr<CopyGiver> giver = {};
    std::unique_ptr<CopyTaker> taker = {};
    int64_t linked_us = 0;  // TurnClock::patience_us()
    bool ended = false;     // it is forgotten at the next tick
  };

  [[nodiscard]] Contact* find(const RegionChannel& channel) const;
  void greeted(Contact& contact, link::Hello theirs);
  void refused(Contact& contact, const link::Refusal& refusal);
  // False: it has no place here. `message` points into `bytes`, which may be taken.
  bool pass_on(Contact& contact, link::Message& message, std::string& bytes);
  void check_sender(Contact& contact);
  void refuse(Contact& contact, const link::Refusal& refusal);
  void end(Contact& contact, int64_t pause_us);
  void list_links();
  [[nodiscard]] std::vector<Notices::Neighbour> neighbours() const;

  const Parts parts_;
  std::vector<std::unique_ptr<Contact>> contacts_;
  std::vector<Link*> links_;
  // Regions whose links have kept others waiting or have not lasted, and until when their records
  // are asked for on the other links too.
  absl::btree_map<storage::RegionId, int64_t> unreliable_until_us_;
  std::optional<Verdict> verdict_;
  std::optional<storage::RegionId> stranded_joiner_;
  KeyCheckCounts key_checks_;
  Notices notices_{parts_.node, parts_.ledger};
  DirectoryCheck directory_check_;
};

}  // namespace kvorum::server
