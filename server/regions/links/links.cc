#include "server/regions/links/links.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/log/disk_writer.h"
#include "server/regions/links/greeting.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::RegionId;
using storage::RegionStage;

namespace {

constexpr int64_t kShortLinkPauseUs = 200'000, kLongLinkPauseUs = 1'000'000;
constexpr int64_t kHeldAgainstUs = 10'000'000;

int64_t pause_after(const link::Refusal& refusal) {
  return refusal.cause == link::Refusal::Cause::kNotYet ? kShortLinkPauseUs : kLongLinkPauseUs;
}

bool is_stranded_joiner(const Ledger& ledger, const link::Hello& hello) {
  if (hello.id != storage::kNoRegion || !ledger.is_member()) return false;
  const storage::Region* const admitted = ledger.table().find(hello.name);
  return admitted != nullptr && admitted->incarnation == hello.incarnation &&
         admitted->id != ledger.self() && !ledger.progress().has_joined(admitted->id) &&
         ledger.table().find(ledger.table().primary())->removed;
}

}  // namespace

Links::Links(const Parts& parts, bool& directory_checked)
    : parts_(parts), directory_check_(parts.task, parts.ledger, parts.alarms, directory_checked) {}

Links::~Links() {
  for (const auto& contact : contacts_) contact->channel->close(0);
}

Links::Contact* Links::find(const LinkChannel& channel) const {
  for (const auto& contact : contacts_) {
    if (contact->channel.get() == &channel && !contact->ended) return contact.get();
  }
  return nullptr;
}

Link* Links::find(RegionId region) const {
  const auto found = std::find_if(links_.begin(), links_.end(),
                                  [region](const Link* each) { return each->region() == region; });
  return found == links_.end() ? nullptr : *found;
}

bool Links::wanted(std::string_view name) const {
  return std::none_of(contacts_.begin(), contacts_.end(), [&](const auto& each) {
    return !each->ended &&
           (each->taker != nullptr || (each->link != nullptr && each->theirs->name == name));
  });
}

bool Links::any_behind() const {
  return std::any_of(links_.begin(), links_.end(),
                     [](const Link* each) { return each->queue().behind(); });
}

bool Links::is_joining(RegionId region) const {
  return !parts_.ledger.progress().has_joined(region) &&
         (find(region) != nullptr ||
          std::any_of(contacts_.begin(), contacts_.end(), [region](const auto& each) {
            return !each->ended && each->giver != nullptr && each->giver->id() == region;
          }));
}

std::vector<Notices::Neighbour> Links::neighbours() const {
  std::vector<Notices::Neighbour> found;
  for (const auto& each : contacts_) {
    if (each->ended || each->link == nullptr) continue;
    found.push_back({each->link->region(), each->channel.get()});
  }
  return found;
}

// --- Beginning and ending.

void Links::opened(std::shared_ptr<LinkChannel> channel) {
  TaskContext& task = parts_.task;
  const storage::RegionTable& table = parts_.ledger.table();
  link::Hello ours{.version = task.cluster.status.version,
                   .federation = table.federation,
                   .id = table.self,
                   .name = table.stage == RegionStage::kCopying
                               ? task.options.region_name
                               : std::string(table.name_of(table.self)),
                   .incarnation = task.log.disk().identity().incarnation,
                   .term = task.log.term(),
                   .lot = task.host.random(),
                   .has_users = parts_.node.access().users().in_files() ||
                                storage::find_users(task.keyspace()) != nullptr};
  ours.lacks_requirepass = ours.id == storage::kNoRegion &&
                           ours.version >= storage::kClusterPasswordVersion &&
                           !parts_.node.access().users().password().current().has_value();
  channel->send(link::encode(ours));
  contacts_.push_back(std::make_unique<Contact>(Contact{std::move(channel), std::move(ours)}));
}

void Links::greeted(Contact& contact, link::Hello theirs) {
  Ledger& ledger = parts_.ledger;
  const link::Hello& hello = contact.theirs.emplace(std::move(theirs));
  if (const auto refusal =
          judge_greeting(ledger.table(), ledger.table_committed(), contact.ours, hello)) {
    return refuse(contact, *refusal);
  }
  if (is_stranded_joiner(ledger, hello)) stranded_joiner_ = ledger.table().find(hello.name)->id;
  // Only the joiner knows where it wants to join.
  const bool joins = contact.ours.id == storage::kNoRegion;
  if (joins != (hello.id == storage::kNoRegion) && joins != contact.channel->dialled()) {
    return end(contact, kLongLinkPauseUs);
  }
  // Both ends keep the same one of two: that of a newer leader, or else the one with the lower lot.
  for (const auto& other : contacts_) {
    if (other.get() == &contact || other->ended || !other->theirs.has_value()) continue;
    if (other->theirs->incarnation != hello.incarnation && other->taker == nullptr) continue;
    const auto rank = [](const Contact& each) {
      return std::pair(each.theirs->term, ~(each.theirs->lot ^ each.ours.lot));
    };
    const bool replaces = other->theirs->id != hello.id || rank(contact) > rank(*other);
    end(replaces ? *other : contact, kShortLinkPauseUs);
    if (!replaces) return;
  }
  if (hello.id == storage::kNoRegion) {
    contact.giver = std::make_unique<CopyGiver>(
        parts_.task, parts_.persistence, ledger, parts_.note, parts_.alarms,
        parts_.node.access().users(), *contact.channel, hello);
  } else if (joins) {
    contact.taker =
        std::make_unique<CopyTaker>(parts_.node, ledger, *contact.channel, contact.ours.name);
  } else {
    contact.link =
        std::make_unique<Link>(parts_.task, ledger, parts_.merger, *contact.channel, hello.id);
    contact.linked_us = parts_.task.clock.patience_us();
    parts_.task.host.log(LogLevel::kInfo, base::concat("linked with region '", hello.name, "' at ",
                                                       contact.channel->address()));
    list_links();
  }
}

void Links::list_links() {
  links_.clear();
  std::vector<RegionId> direct;
  for (const auto& contact : contacts_) {
    if (contact->link != nullptr && !contact->ended) links_.push_back(contact->link.get());
  }
  std::sort(links_.begin(), links_.end(),
            [](const Link* a, const Link* b) { return a->region() < b->region(); });
  for (const Link* each : links_) {
    if (!unreliable_until_us_.contains(each->region())) direct.push_back(each->region());
  }
  for (Link* each : links_) each->ask_for_records(direct);
}

void Links::end(Contact& contact, int64_t pause_us) {
  if (std::exchange(contact.ended, true)) return;
  contact.channel->close(pause_us);
  if (contact.link == nullptr) return;
  // The other links begin anew whenever a reliable one comes or goes. If that happened in each of
  // their round trips, they would never bring anything.
  const int64_t now_us = parts_.task.clock.patience_us();
  if (now_us - contact.linked_us < kHeldAgainstUs) {
    unreliable_until_us_[contact.link->region()] = now_us + kHeldAgainstUs;
  }
  list_links();
}

void Links::closed(LinkChannel& channel, std::string_view reason) {
  Contact* const contact = find(channel);
  if (contact == nullptr) return;
  if (contact->link != nullptr) {
    parts_.task.host.log(
        LogLevel::kWarning,
        base::concat("the link with region '", contact->theirs->name, "' is lost: ", reason));
  }
  end(*contact, 0);
}

void Links::refuse(Contact& contact, const link::Refusal& refusal) {
  contact.channel->send(link::encode(refusal));
  if (refusal.cause != link::Refusal::Cause::kNotYet) {
    parts_.alarms.raise(base::concat("link ", contact.theirs ? contact.theirs->name : ""),
                        refusal.text);
  }
  end(contact, pause_after(refusal));
}

void Links::refuse(const Link& link, std::string text) {
  for (const auto& contact : contacts_) {
    if (contact->link.get() == &link) return refuse(*contact, {.text = std::move(text)});
  }
}

// Refusals from a region that this one has removed never get here, as greeted() has ended its
// channel. So two that have removed each other both go on, with an alarm.
void Links::refused(Contact& contact, const link::Refusal& refusal) {
  using Cause = link::Refusal::Cause;
  if (contact.link != nullptr && refusal.cause == Cause::kRemoved) {
    verdict_ = {RegionStage::kRemoved, refusal.text};
  } else if (contact.link != nullptr && refusal.cause == Cause::kRolledBack) {
    // One that is catching up may be behind any region but the one that has given it its copy.
    if (parts_.ledger.is_member()) verdict_ = {RegionStage::kRolledBack, refusal.text};
  } else if (refusal.cause != Cause::kNotYet) {
    parts_.alarms.raise(base::concat("link ", contact.theirs->name), refusal.text);
  }
  end(contact, pause_after(refusal));
}

// Not with a refusal: the removal may not be committed yet. The next greeting gets one.
void Links::follow_table() {
  for (const auto& contact : contacts_) {
    const RegionId id = contact->link != nullptr    ? contact->link->region()
                        : contact->giver != nullptr ? contact->giver->id()
                                                    : storage::kNoRegion;
    if (id != storage::kNoRegion && parts_.ledger.table().find(id)->removed) end(*contact, 0);
  }
}

// --- Messages.

void Links::received(LinkChannel& channel, std::string message) {
  Contact* const contact = find(channel);
  if (contact == nullptr) return;
  std::optional<link::Message> decoded = link::decode(message);
  if (!decoded.has_value() || !pass_on(*contact, *decoded, message)) {
    refuse(*contact,
           {.text = base::concat("'", contact->ours.name, "' has got a malformed message from ",
                                 channel.address())});
  }
}

bool Links::pass_on(Contact& contact, link::Message& message, std::string& bytes) {
  auto* const hello = std::get_if<link::Hello>(&message);
  if ((hello != nullptr) == contact.theirs.has_value()) return false;
  const auto* const status = std::get_if<link::Status>(&message);
  if (hello != nullptr) {
    greeted(contact, std::move(*hello));
  } else if (const auto* const refusal = std::get_if<link::Refusal>(&message)) {
    refused(contact, *refusal);
  } else if (contact.giver != nullptr) {
    if (status != nullptr) contact.giver->acknowledged(status->taken_bytes);
    return status != nullptr;
  } else if (contact.taker != nullptr) {
    if (const auto* const part = std::get_if<link::CopyPart>(&message))
      return contact.taker->add(*part);
    auto* const copy_end = std::get_if<link::CopyEnd>(&message);
    if (copy_end != nullptr) contact.taker->add(std::move(*copy_end));
    return copy_end != nullptr;
  } else if (status != nullptr) {
    if (const std::optional<int64_t> asked_us = contact.link->received(*status)) {
      parts_.time.hear(contact.link->region(), *asked_us, status->clocks);
    }
  } else if (auto* const start = std::get_if<link::Start>(&message)) {
    contact.link->sender().start(std::move(*start));
    check_sender(contact);
  } else if (auto* const check = std::get_if<link::Check>(&message)) {
    contact.link->key_check().received(std::move(*check));
  } else if (auto* const notice = std::get_if<link::Notice>(&message)) {
    notices_.received(std::move(*notice), neighbours());
  } else {
    const auto* const records = std::get_if<link::Records>(&message);
    return records != nullptr && contact.link->queue().add(std::move(bytes), *records);
  }
  return true;
}

void Links::check_sender(Contact& contact) {
  using Fault = RecordSender::Fault;
  const RecordSender& sender = contact.link->sender();
  const std::string_view ours = contact.ours.name, theirs = contact.theirs->name;
  const auto lost = [](std::string_view who, std::string_view witness) {
    return base::concat("region '", who, "' has lost records that it had committed, as '", witness,
                        "' shows: its data was restored or rolled back. REGION REMOVE it in "
                        "another region, then let it join again");
  };
  switch (sender.fault()) {
    case Fault::kNone:
      return;
    case Fault::kTheyLostRecords:
      if (!parts_.ledger.progress().has_joined(contact.theirs->id)) {
        return refuse(contact,
                      {link::Refusal::Cause::kNotYet, "it has to catch up elsewhere first"});
      }
      return refuse(contact, {link::Refusal::Cause::kRolledBack, lost(theirs, ours)});
    case Fault::kWeLostRecords:
      verdict_ = {RegionStage::kRolledBack, lost(ours, theirs)};
      return refuse(contact, {.text = lost(ours, theirs)});
    case Fault::kForked:
      return refuse(contact, {.text = base::concat(
                                  "'", ours, "' and '", theirs, "' have different records of '",
                                  parts_.ledger.table().name_of(sender.forked()),
                                  "', which was rolled back: remove it and one of the two")});
    case Fault::kUnreadable:
      // The mark may have passed the cursor, if they got those records from elsewhere.
      if (absl::IsNotFound(sender.status()) &&
          parts_.task.log.wal().oldest_lsn() <= parts_.task.regions().backlog_from) {
        return end(contact, 0);
      }
      return refuse(contact, {.text = base::concat(
                                  "the leader of '", ours,
                                  "' cannot read its backlog: ", sender.status().message())});
  }
}

// --- Work.

bool Links::send(uint64_t round, bool may_write, TimeSlice& time) {
  bool more = false;
  const bool only_checks = directory_unverified();
  for (const auto& contact : contacts_) {
    if (contact->ended || verdict_.has_value()) continue;
    if (contact->giver != nullptr && !only_checks) {
      if (const auto refusal = contact->giver->step(may_write)) refuse(*contact, *refusal);
    } else if (contact->link != nullptr) {
      more |= contact->link->sender().step(only_checks, time);
      if (!only_checks) contact->link->send_status(round, parts_.time.clocks());
      check_sender(*contact);
    }
  }
  return more;
}

bool Links::take_copy() {
  for (const auto& contact : contacts_) {
    if (contact->ended || contact->taker == nullptr || !contact->taker->has_work()) continue;
    if (const auto refusal = contact->taker->step()) refuse(*contact, *refusal);
    return true;
  }
  return false;
}

void Links::tick(bool takes) {
  for (const auto& contact : contacts_) {
    if (contact->ours.version != parts_.task.cluster.status.version) end(*contact, 0);
  }
  std::erase_if(contacts_, [](const auto& each) { return each->ended; });
  const Ledger& ledger = parts_.ledger;
  const int64_t now_us = parts_.task.clock.patience_us();
  // Asking anew costs a sender that is far behind much: it has to find its place in the backlog.
  constexpr int64_t kLongestWaitUs = 1'000'000, kLongestWaitBehindUs = 10'000'000;
  const bool behind = any_behind();
  notices_.tick(neighbours(), behind || parts_.merger.merging());
  const auto is_over = [&](const auto& each) { return !behind && each.second <= now_us; };
  bool changed = absl::erase_if(unreliable_until_us_, is_over) > 0;
  for (Link* each : links_) {
    for (const RegionId region :
         each->overdue(takes, behind ? kLongestWaitBehindUs : kLongestWaitUs)) {
      unreliable_until_us_[region] = now_us + kHeldAgainstUs;
      changed = true;
    }
    if (!ledger.is_member() || directory_unverified()) continue;
    if (const auto key = each->key_check().tick(key_checks_)) {
      parts_.alarms.raise(
          "differing keys",
          base::concat("a key of database ", int{key->database},
                       " differs between this region and '", ledger.table().name_of(each->region()),
                       "': write it again, or let one of them join anew"),
          RegionAlarms::kUsualUs, base::concat("; it is '", key->name, "'"));
    }
  }
  if (changed) list_links();
  if (!verdict_.has_value()) directory_check_.tick(links_);
}

}  // namespace kvorum::server
