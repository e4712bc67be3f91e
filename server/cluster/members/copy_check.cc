#include "server/cluster/members/copy_check.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/tls_options.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/crc32c.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kAddressesKey = "addresses";
// The addresses are the old ones, and the search has no result yet.
constexpr char kSearchingMark[] = "searching";
// What a copy has taken over from its original.
constexpr char kRegionsMark[] = "regions", kSourceMark[] = "source", kArchiveMark[] = "archive";

int64_t port_for_peers(const Options& options) {
  return dials_with_tls(options) ? options.tls_port : main_port(options);
}

// For a node without peers. Every machine has the loopback address, so that is the last choice.
std::vector<std::string> listening_addresses(Host& host, const Options& options) {
  const std::string machine = host.machine_name();
  if (machine.empty()) return {};
  const std::string port = std::to_string(port_for_peers(options));
  std::vector<std::string> reachable, loopback;
  for (std::string_view name : options.bind) {
    if (name.starts_with('-')) name.remove_prefix(1);
    const bool is_any = name == "*" || name == "0.0.0.0" || name == "::*" || name == "::";
    const auto address = join_address(is_any ? std::string_view(machine) : name, port);
    auto& list = is_loopback_host(name) ? loopback : reachable;
    if (address.has_value() && std::ranges::count(list, *address) == 0) list.push_back(*address);
  }
  if (loopback.size() > 1) loopback.resize(1);
  return reachable.empty() ? loopback : reachable;
}

}  // namespace

// --- The log.

std::string_view CopyCheck::logged_text() const {
  return storage::system_string(node_.keyspace(), kAddressesKey);
}

void CopyCheck::reload_from_log() {
  if (logged_text() == read_text_) return;
  read_text_ = logged_text();
  logged_.reset();
  stored_.reset();
  search_.reset();
  const std::vector<std::string_view> words = base::split(read_text_, " ");
  // A restore makes a new cluster, which has no original.
  if (words.empty() || words[0] != storage::hex(cluster_.identity().incarnation)) return;
  Stored stored;
  for (size_t i = 1; i < words.size(); ++i) {
    if (words[i].contains(':')) {
      stored.addresses.emplace_back(words[i]);
    } else {
      stored.marks.emplace(words[i]);
    }
  }
  logged_ = stored_ = std::move(stored);
}

std::string CopyCheck::to_text(const Stored& stored) const {
  std::string text = storage::hex(cluster_.identity().incarnation);
  for (const std::string& address : stored.addresses) text += " " + address;
  for (const std::string& mark : stored.marks) text += " " + mark;
  return text;
}

bool CopyCheck::must_save() const {
  return stored_.has_value() && cluster_.leads() &&
         cluster_.version() >= storage::kAddressesVersion && stored_ != logged_;
}

void CopyCheck::save() {
  if (!must_save() || node_.log().record_open() ||
      !node_.tasks().may_write({.despite_pause = true})) {
    return;
  }
  logged_ = stored_;
  read_text_ = to_text(*stored_);
  node_.tasks().changes.set_system_key(kAddressesKey, read_text_);
  node_.tasks().changes.seal();
}

// --- Addresses.

void CopyCheck::refresh_addresses() {
  if (std::exchange(listed_at_review_, member_links_.reviews()) == member_links_.reviews()) return;
  member_addresses_.clear();
  for (const replication::Member& member : cluster_.membership().members) {
    if (!member.address.empty()) member_addresses_.push_back(member.address);
  }
  own_addresses_ = find_own_addresses();
}

std::vector<std::string> CopyCheck::find_own_addresses() const {
  if (!member_links_.may_be_copy() && !member_addresses_.empty()) return member_addresses_;
  std::vector<std::string> addresses;
  for (const PeerAddress& peer : member_links_.configured()) {
    if (cluster_.membership().find(peer.id) != nullptr) addresses.push_back(peer.address);
  }
  if (!addresses.empty()) return addresses;
  return listening_addresses(node_.host(), node_.options().values());
}

// --- The check.

// Followers wait for the leader's record, unless there can be none.
bool CopyCheck::runs_the_search() const {
  if (cluster_.leads()) return true;
  if (cluster_.leads_alone()) return node_.log().disk().full();
  return cluster_.version() < storage::kAddressesVersion && cluster_.leader() != storage::kNobody;
}

void CopyCheck::tick() {
  if (!node_.loaded() || !node_.role().holds_data) return;
  reload_from_log();
  refresh_addresses();
  const std::vector<std::string>& known =
      stored_.has_value() ? stored_->addresses : member_addresses_;
  const bool has_moved = !has_led_at_stored_addresses_ && !known.empty() &&
                         std::ranges::find_first_of(own_addresses_, known) == own_addresses_.end();
  may_be_copy_ = has_moved || (stored_.has_value() && stored_->marks.contains(kSearchingMark));
  if (!runs_the_search()) return search_.reset();
  if (may_be_copy_) {
    if (!stored_.has_value()) stored_ = Stored{member_addresses_};
    search();
  }
  if (!may_be_copy_) update_addresses_and_marks();
  save();
}

void CopyCheck::search() {
  has_searched_ = true;
  stored_->marks.insert(kSearchingMark);
  if (!search_.has_value()) search_.emplace(probe_, whereabouts_);
  const OriginalSearch::Result result =
      search_->tick(stored_->addresses, node_.clock().monotonic_us());
  if (result.outcome == OriginalSearch::Outcome::kSearching) return;
  search_.reset();
  may_be_copy_ = false;
  if (result.outcome == OriginalSearch::Outcome::kMoved) {
    stored_->marks.erase(kSearchingMark);
    node_.host().log(LogLevel::kInfo, "this cluster has new addresses, and is no copy");
    return;
  }
  // For good: the copy must not take over when the original is down for a while.
  stored_->marks = {kRegionsMark, kSourceMark, kArchiveMark};
  node_.host().log(LogLevel::kWarning,
                   base::concat("this cluster is a copy: its original runs at ", result.address,
                                ". It will not use the original's regions, source or archive"));
}

void CopyCheck::update_addresses_and_marks() {
  const bool is_region = node_.region_status().active;
  const bool has_source = node_.migration_status().follows_source();
  const bool has_archive = !node_.options().values().archive.empty();
  // The members' addresses need no second record, and most standalone nodes need none at all.
  if (!stored_.has_value() && (is_region || has_source || has_archive) && !own_addresses_.empty() &&
      member_addresses_.empty()) {
    stored_ = Stored();
  }
  if (stored_.has_value() && stored_->addresses != own_addresses_)
    stored_->addresses = own_addresses_;
  if (!cluster_.leads()) return;  // its keyspace may be behind
  // After a search, the stored addresses are this process's own result. If that record is rolled
  // back, the old addresses return, and tick() must notice the move again.
  has_led_at_stored_addresses_ = !has_searched_;
  if (!stored_.has_value()) return;
  // The regions or source that a copy gets later are its own.
  if (!is_region) stored_->marks.erase(kRegionsMark);
  if (!has_source) stored_->marks.erase(kSourceMark);
}

// --- The result.

OutsideUse CopyCheck::use_of(std::string_view mark) const {
  // A new leader may have applied records since the last tick.
  if (may_be_copy_ || logged_text() != read_text_) return OutsideUse::kNotYet;
  return stored_.has_value() && stored_->marks.contains(mark) ? OutsideUse::kOfOriginal
                                                              : OutsideUse::kAllowed;
}

OutsideUse CopyCheck::use_of_regions() const { return use_of(kRegionsMark); }

OutsideUse CopyCheck::use_of_source() const { return use_of(kSourceMark); }

// A location may contain credentials, which do not belong in the log.
std::string CopyCheck::mark_of_own_archive() const {
  return base::concat("own-archive-", storage::crc32c(node_.options().values().archive));
}

OutsideUse CopyCheck::use_of_archive() const {
  const OutsideUse use = use_of(kArchiveMark);
  return use == OutsideUse::kOfOriginal && stored_->marks.contains(mark_of_own_archive())
             ? OutsideUse::kAllowed
             : use;
}

void CopyCheck::adopt_archive() {
  if (use_of_archive() != OutsideUse::kOfOriginal) return;
  stored_->marks.insert(mark_of_own_archive());
  save();
}

}  // namespace kvorum::server
