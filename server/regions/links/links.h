// Manages a leader's connections to other regions. After the handshake each becomes a Link, or
// carries the *copy* (the initial data) to a joining region. Dispatches their messages, and closes
// those that are refused or duplicate. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/node.h"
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
    TaskContext& task;
    Node& node;
    Eviction& eviction;
    Persistence& persistence;
    Ledger& ledger;
    OwnNote& note;
    const Merger& merger;
    RegionTime& time;
    RegionAlarms& alarms;
  };
  // Why this region must stop serving: it was removed, or has lost committed records.
  struct Verdict {
    storage::RegionStage stage;
    std::string reason;
  };

  // `directory_checked`: see DirectoryCheck.
  Links(const Parts& parts, bool& directory_checked);
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;
  ~Links();

  // --- See LeaderConnections::Events. REQUIRES: Ledger::committed() is not null.
  void opened(std::shared_ptr<LinkChannel> channel);
  void received(LinkChannel& channel, std::string message);
  void closed(LinkChannel& channel, std::string_view reason);
  [[nodiscard]] bool wanted(std::string_view name) const;

  // The established links, sorted by region id.
  [[nodiscard]] const std::vector<Link*>& all() const { return links_; }
  [[nodiscard]] Link* find(storage::RegionId region) const;
  [[nodiscard]] bool any_behind() const;
  // True if `region` has made no record yet, and is connected to get its copy or to catch up.
  [[nodiscard]] bool is_joining(storage::RegionId region) const;
  // A region that the removed primary had admitted, and that still asks for its copy. Each is
  // returned once.
  [[nodiscard]] std::optional<storage::RegionId> take_stranded_joiner() {
    return std::exchange(stranded_joiner_, std::nullopt);
  }
  // Closes the link, and raises an alarm with `text` in both regions.
  void refuse(const Link& link, std::string text);
  // Closes the connections of removed regions. Call it when the region table has changed.
  void follow_table();

  // Sends records, copies and statuses. `round`: see Link. True: more work is ready.
  bool send(uint64_t round, bool may_write, TimeSlice& time);
  // While this region joins: logs the next received part of its copy. False if there is none.
  bool take_copy();
  // `takes`: see Link::overdue.
  void tick(bool takes);

  [[nodiscard]] const std::optional<Verdict>& verdict() const { return verdict_; }
  // True if the data directory was copied, and may still turn out to have lost records.
  [[nodiscard]] bool directory_unverified() const { return directory_check_.pending(); }
  DirectoryCheck& directory_check() { return directory_check_; }
  [[nodiscard]] const KeyCheckCounts& key_checks() const { return key_checks_; }
  [[nodiscard]] const Notices& notices() const { return notices_; }

 private:
  struct Contact {
    std::shared_ptr<LinkChannel> channel;
    link::Hello ours;
    std::optional<link::Hello> theirs = {};
    // At most one of these three is set, after the handshake.
    std::unique_ptr<Link> link = {};
    std::unique_ptr<CopyGiver> giver = {};
    std::unique_ptr<CopyTaker> taker = {};
    int64_t linked_us = 0;  // TurnClock::patience_us()
    bool ended = false;     // closed; erased at the next tick
  };

  [[nodiscard]] Contact* find(const LinkChannel& channel) const;
  void greeted(Contact& contact, link::Hello theirs);
  void refused(Contact& contact, const link::Refusal& refusal);
  // False if the message violates the protocol. It points into `bytes`, which may be moved from.
  bool pass_on(Contact& contact, link::Message& message, std::string& bytes);
  void check_sender(Contact& contact);
  void refuse(Contact& contact, const link::Refusal& refusal);
  void end(Contact& contact, int64_t pause_us);
  void list_links();
  [[nodiscard]] std::vector<Notices::Neighbour> neighbours() const;

  const Parts parts_;
  std::vector<std::unique_ptr<Contact>> contacts_;
  std::vector<Link*> links_;
  // Regions whose direct link has lagged or was short-lived, and until when their records are
  // requested over the other links too.
  absl::btree_map<storage::RegionId, int64_t> unreliable_until_us_;
  std::optional<Verdict> verdict_;
  std::optional<storage::RegionId> stranded_joiner_;
  KeyCheckCounts key_checks_;
  Notices notices_{parts_.task, parts_.eviction, parts_.ledger};
  DirectoryCheck directory_check_;
};

}  // namespace kvorum::server
