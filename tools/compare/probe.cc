#include "tools/compare/probe.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "base/text.h"
#include "storage/json/text.h"
#include "tools/compare/difference.h"

namespace kvorum::compare {
namespace {

using resp::Reply;
using Kind = Probe::Kind;

constexpr size_t kPageBytes = size_t{256} << 10, kMostPageElements = 512;

size_t bytes_of(const Reply& reply) {
  size_t bytes = sizeof(reply) + reply.text.size();
  for (const Reply& each : reply.elements) bytes += bytes_of(each);
  return bytes;
}

std::string expiry_text(int64_t unix_ms) { return unix_ms < 0 ? "none" : std::to_string(unix_ms); }

// Empty: there is no later one.
std::string id_after(std::string_view id) {
  const size_t dash = std::min(id.find('-'), id.size());
  const uint64_t ms = base::parse_integer<uint64_t>(id.substr(0, dash)).value_or(UINT64_MAX);
  const uint64_t sequence =
      base::parse_integer<uint64_t>(id.substr(std::min(dash + 1, id.size()))).value_or(UINT64_MAX);
  if (sequence != UINT64_MAX) return base::concat(ms, "-", sequence + 1);
  return ms == UINT64_MAX ? "" : base::concat(ms + 1, "-0");
}

bool has_absolute_expiry(const BothAbilities& abilities) {
  return abilities[kSource].absolute_expiry && abilities[kCopy].absolute_expiry;
}

// The replies to one probe. Each function returns the difference, or appends to next_.
class Judge {
 public:
  Judge(Probe& probe, const BothReplies& replies, std::vector<Probe>& next)
      : probe_(probe), replies_(replies), next_(next) {}

  std::string key(bool absolute_expiry, int64_t unix_ms);
  std::string string();
  std::string list();
  std::string scan();
  std::string members();
  std::string entries();
  std::string stream_head();
  std::string groups();
  std::string pending();
  [[nodiscard]] std::string document() const;
  std::string filter_header();
  std::string filter_bitmap();
  std::string suggestion_count();
  [[nodiscard]] std::string suggestions() const;

  // A null reply if that command was not sent.
  [[nodiscard]] const Reply& reply(size_t side, size_t index = 0) const {
    static const Reply kNotSent;
    return index < replies_[side].size() ? replies_[side][index] : kNotSent;
  }

 private:
  // A probe of the same key, at the beginning of another part.
  Probe& follow_with(Kind kind) {
    return next_.emplace_back(Probe{.kind = kind,
                                    .key = probe_.key,
                                    .type = probe_.type,
                                    .count = probe_.count,
                                    .key_expiry_ms = probe_.key_expiry_ms});
  }
  Probe& follow_with_next_page();
  std::string begin_value();
  std::string member(size_t index);
  [[nodiscard]] size_t page_bytes() const {
    return std::max(bytes_of(reply(kSource)), bytes_of(reply(kCopy)));
  }
  [[nodiscard]] size_t page_elements() const {
    return std::max(reply(kSource).elements.size(), reply(kCopy).elements.size());
  }

  Probe& probe_;
  const BothReplies& replies_;
  std::vector<Probe>& next_;
};

// Sizes the next page by the average length of this page's elements.
Probe& Judge::follow_with_next_page() {
  const size_t element_bytes = 1 + page_bytes() / probe_.count;
  Probe& page = next_.emplace_back(probe_);
  page.offset += probe_.count;
  page.count = std::clamp<size_t>(kPageBytes / element_bytes, 1,
                                  std::min(4 * probe_.count, kMostPageElements));
  page.expected_bytes = page.count * element_bytes;
  return page;
}

std::string Judge::key(bool absolute_expiry, int64_t unix_ms) {
  // Redis before 7.0 sends its replicas the time that is left, and tells nothing else.
  constexpr int64_t kRelativeToleranceMs = 5000;
  const std::string &source_type = reply(kSource).text, &copy_type = reply(kCopy).text;
  std::array<int64_t, 2> expiry = {reply(kSource, 1).integer, reply(kCopy, 1).integer};
  for (int64_t& each : expiry) {
    if (!absolute_expiry && each >= 0) each = std::min(each, INT64_MAX - unix_ms) + unix_ms;
  }
  probe_.key_expiry_ms = std::max({int64_t{0}, expiry[kSource], expiry[kCopy]});
  if (source_type == "none") return copy_type == "none" ? "" : "only in the copy";
  if (probe_.kind == Kind::kKeyOfCopy) return {};
  if (copy_type == "none") return "missing in the copy";
  if (source_type != copy_type) return contrast("type", reply(kSource), reply(kCopy));
  const bool both_expire = expiry[kSource] >= 0 && expiry[kCopy] >= 0;
  if (absolute_expiry && expiry[kSource] != expiry[kCopy]) {
    return contrast("expiry", expiry_text(expiry[kSource]), expiry_text(expiry[kCopy]));
  }
  if (both_expire ? std::abs(expiry[kSource] - expiry[kCopy]) > kRelativeToleranceMs
                  : expiry[kSource] != expiry[kCopy]) {
    return "the expiries differ";
  }
  probe_.type = source_type;
  return begin_value();
}

std::string Judge::begin_value() {
  static const std::map<std::string_view, Kind> kFirstProbes = {
      {"string", Kind::kString},
      {"list", Kind::kList},
      {"hash", Kind::kScan},
      {"set", Kind::kScan},
      {"zset", Kind::kScan},
      {"stream", Kind::kEntries},
      {"ReJSON-RL", Kind::kDocument},
      {"MBbloom--", Kind::kFilterHeader},
      {"trietype0", Kind::kSuggestionCount}};
  const auto first = kFirstProbes.find(probe_.type);
  if (first == kFirstProbes.end()) return "cannot compare values of the type " + shown(probe_.type);
  const auto memory_bytes =
      static_cast<size_t>(std::max(reply(kSource, 2).integer, reply(kCopy, 2).integer));
  const bool is_small = memory_bytes != 0 && memory_bytes <= kPageBytes;
  Probe& page = follow_with(first->second);
  page.count = is_small ? kMostPageElements / 4 : 1;
  page.expected_bytes = is_small ? memory_bytes : kPageBytes / (memory_bytes == 0 ? 16 : 1);
  if (page.kind == Kind::kDocument || page.kind == Kind::kFilterHeader ||
      page.kind == Kind::kSuggestionCount) {
    page.expected_bytes = memory_bytes == 0 ? kPageBytes : memory_bytes;
  }
  return {};
}

std::string Judge::string() {
  std::array<std::string, 2> pages = {reply(kSource).text, reply(kCopy).text};
  for (const size_t side : {kSource, kCopy}) {
    if (reply(side).type != Reply::Type::kBulk) pages[side].clear();
    // Each server caches the cardinality of a HyperLogLog for itself, in these bytes.
    if (probe_.offset == 0 && pages[side].size() >= 16 && pages[side].starts_with("HYLL")) {
      pages[side].replace(8, 8, 8, '\0');
    }
  }
  if (pages[kSource] != pages[kCopy]) {
    auto at = static_cast<size_t>(std::ranges::mismatch(pages[kSource], pages[kCopy]).in1 -
                                  pages[kSource].begin());
    if (at < kShownValueBytes) at = 0;
    const auto excerpt = [&](size_t side) {
      return shown(pages[side].substr(at, kShownValueBytes));
    };
    const uint64_t byte = probe_.offset + at;
    return contrast(byte == 0 ? "value" : base::concat("value from byte ", byte), excerpt(kSource),
                    excerpt(kCopy));
  }
  if (pages[kSource].size() == kPageBytes) {
    Probe& page = follow_with(Kind::kString);
    page.offset = probe_.offset + kPageBytes;
    page.expected_bytes = kPageBytes;
  }
  return {};
}

std::string Judge::list() {
  for (size_t i = 0; i < page_elements(); ++i) {
    const Reply &source = element(reply(kSource), i), &copy = element(reply(kCopy), i);
    if (is_same(source, copy)) continue;
    return contrast(base::concat("element ", probe_.offset + i), source, copy);
  }
  if (page_elements() == probe_.count) follow_with_next_page();
  return {};
}

std::string Judge::scan() {
  const size_t step = probe_.type == "set" ? 1 : 2;
  std::set<std::string_view> names;
  std::array<std::string, 2> cursors;
  for (const size_t side : {kSource, kCopy}) {
    if (const std::string& cursor = element(reply(side), 0).text; cursor != "0") {
      cursors[side] = cursor;
    }
    const std::vector<Reply>& found = element(reply(side), 1).elements;
    for (size_t i = 0; i < found.size(); i += step) names.insert(found[i].text);
  }
  if (!names.empty()) {
    Probe& members = follow_with(Kind::kMembers);
    members.members.assign(names.begin(), names.end());
    members.expected_bytes = bytes_of(reply(kSource)) + bytes_of(reply(kCopy));
  }
  if (!cursors[kSource].empty() || !cursors[kCopy].empty()) {
    follow_with_next_page().cursors = cursors;
  }
  return {};
}

std::string Judge::member(size_t index) {
  const auto which = [&](std::string_view what) {
    return base::concat(what, " ", shown(probe_.members[index]));
  };
  if (probe_.type == "hash") {
    const auto expiry = [&](size_t side) {
      const int64_t unix_ms = element(reply(side, 1), index).integer;
      return unix_ms > 0 ? unix_ms : -1;
    };
    const Reply &source = element(reply(kSource), index), &copy = element(reply(kCopy), index);
    if (is_same(source, copy) && expiry(kSource) == expiry(kCopy)) return {};
    probe_.field_expiry_ms = std::max({int64_t{0}, expiry(kSource), expiry(kCopy)});
    if (!is_same(source, copy)) return contrast(which("field"), source, copy);
    return contrast(which("expiry of field"), expiry_text(expiry(kSource)),
                    expiry_text(expiry(kCopy)));
  }
  const Reply &source = reply(kSource, index), &copy = reply(kCopy, index);
  if (is_same(source, copy)) return {};
  if (probe_.type == "set") {
    return which("member") +
           (source.integer == 1 ? " is missing in the copy" : " is only in the copy");
  }
  // Versions print one number with different digits.
  if (source.type == Reply::Type::kBulk && copy.type == Reply::Type::kBulk &&
      std::strtod(source.text.c_str(), nullptr) == std::strtod(copy.text.c_str(), nullptr)) {
    return {};
  }
  return contrast(which("score of"), source, copy);
}

// Members that were equal once are done with, so a large value settles while others are written.
std::string Judge::members() {
  std::string difference;
  std::vector<std::string> differing;
  for (size_t i = 0; i < probe_.members.size(); ++i) {
    std::string text = member(i);
    if (text.empty()) continue;
    difference = std::move(text);
    differing.push_back(probe_.members[i]);
  }
  probe_.members = std::move(differing);
  return difference;
}

std::string Judge::entries() {
  for (size_t i = 0; i < page_elements(); ++i) {
    const Reply &source = element(reply(kSource), i), &copy = element(reply(kCopy), i);
    if (!is_same(source, copy)) return contrast("entry", source, copy);
  }
  const std::string next_id =
      page_elements() < probe_.count
          ? ""
          : id_after(element(element(reply(kSource), probe_.count - 1), 0).text);
  if (next_id.empty()) {
    follow_with(Kind::kStreamHead).expected_bytes = 2 * page_bytes() / (1 + page_elements());
  } else {
    follow_with_next_page().first_id = next_id;
  }
  return {};
}

std::string Judge::stream_head() {
  std::string difference =
      contrast_fields("the stream", reply(kSource), reply(kCopy),
                      {"length", "last-generated-id", "max-deleted-entry-id", "entries-added"});
  if (difference.empty()) follow_with(Kind::kGroups);
  return difference;
}

std::string Judge::groups() {
  std::string difference = contrast_lists("group", "name", reply(kSource), reply(kCopy),
                                          {"last-delivered-id", "entries-read"});
  if (!difference.empty()) return difference;
  for (const Reply& group : reply(kSource).elements) {
    const Reply *name = find_field(group, "name"), *consumers = find_field(group, "consumers");
    if (name == nullptr || consumers == nullptr) continue;
    constexpr size_t kRowBytes = 512;
    Probe& pending = follow_with(Kind::kPending);
    pending.group = name->text;
    pending.count = kMostPageElements / 4;
    pending.expected_bytes = pending.count * kRowBytes / 4;
    Probe& names = follow_with(Kind::kConsumers);
    names.group = name->text;
    names.expected_bytes = static_cast<size_t>(consumers->integer) * kRowBytes;
  }
  return {};
}

// A row is ID, consumer, idle time, deliveries. Each server counts the time by its own clock.
std::string Judge::pending() {
  const auto row_text = [&](size_t side, size_t index) {
    const Reply& row = element(reply(side), index);
    if (row.elements.empty()) return std::string("none");
    return base::concat(shown(element(row, 0).text), " for ", shown(element(row, 1).text, SIZE_MAX),
                        " (deliveries: ", element(row, 3).integer, ")");
  };
  for (size_t i = 0; i < page_elements(); ++i) {
    const std::string source = row_text(kSource, i), copy = row_text(kCopy, i);
    if (source == copy) continue;
    return contrast("pending entry of group " + shown(probe_.group), source, copy);
  }
  if (page_elements() < probe_.count) return {};
  const std::string next_id = id_after(element(element(reply(kSource), probe_.count - 1), 0).text);
  if (!next_id.empty()) follow_with_next_page().first_id = next_id;
  return {};
}

// Servers spell numbers and escapes differently, and Redis reorders members when one is removed.
std::string Judge::document() const {
  if (is_same(reply(kSource), reply(kCopy))) return {};
  std::array<std::string, 2> texts;
  for (const size_t side : {kSource, kCopy}) {
    if (reply(side).type != Reply::Type::kBulk) continue;
    absl::StatusOr<std::string> text = json::normalize(reply(side).text);
    if (!text.ok())
      return "cannot read the document: " + shown(base::view(text.status().message()));
    texts[side] = *std::move(text);
  }
  return contrast_json("$", texts[kSource], texts[kCopy]);
}

std::string Judge::filter_header() {
  if (!is_same(reply(kSource), reply(kCopy)))
    return "the sizes or item counts of the filters differ";
  follow_with(Kind::kFilterBitmap).expected_bytes = probe_.expected_bytes;
  return {};
}

// The chunks of two servers may have different lengths. The next probe begins after the shorter.
std::string Judge::filter_bitmap() {
  const std::string& source = element(reply(kSource), 1).text;
  const std::string& copy = element(reply(kCopy), 1).text;
  if (source.empty() && copy.empty()) return {};
  const auto equal_bytes =
      static_cast<size_t>(std::ranges::mismatch(source, copy).in1 - source.begin());
  if (equal_bytes == 0 || equal_bytes < std::min(source.size(), copy.size())) {
    return contrast(base::concat("byte ", probe_.offset + equal_bytes, " of the filter"),
                    shown(source.substr(equal_bytes, 1)), shown(copy.substr(equal_bytes, 1)));
  }
  next_.emplace_back(probe_).offset += equal_bytes;
  return {};
}

std::string Judge::suggestion_count() {
  constexpr int64_t kMostSuggestions = 100'000;  // that kvorum returns
  if (!is_same(reply(kSource), reply(kCopy)))
    return contrast("number of suggestions", reply(kSource), reply(kCopy));
  const int64_t count = reply(kSource).integer;
  if (count <= 0) return {};
  Probe& best = follow_with(Kind::kSuggestions);
  best.count = static_cast<size_t>(std::min(count, kMostSuggestions));
  best.offset = static_cast<uint64_t>(count) - best.count;
  best.expected_bytes = probe_.expected_bytes;
  return {};
}

// A row is text, score, payload. Servers order equal scores differently, so if some suggestions are
// left out (`offset`), each server may have picked others among those with the last score.
std::string Judge::suggestions() const {
  std::array<std::map<std::string_view, std::pair<double, std::string_view>>, 2> found;
  for (const size_t side : {kSource, kCopy}) {
    const std::vector<Reply>& words = reply(side).elements;
    const auto score_at = [&](size_t i) { return std::strtod(words[i].text.c_str(), nullptr); };
    for (size_t i = 0; i + 2 < words.size(); i += 3) {
      if (probe_.offset != 0 && score_at(i + 1) == score_at(words.size() - 2)) break;
      found[side][words[i].text] = {score_at(i + 1), words[i + 2].text};
    }
  }
  for (const size_t side : {kSource, kCopy}) {
    const auto& others = found[side == kSource ? kCopy : kSource];
    for (const auto& [text, facts] : found[side]) {
      const auto other = others.find(text);
      if (other == others.end() || other->second != facts)
        return base::concat("the suggestion ", shown(text, kShownValueBytes), " differs");
    }
  }
  return {};
}

void add_member_commands(const Probe& probe, bool field_expiry, std::vector<Command>& commands) {
  const auto add_for_all = [&](Command command) {
    command.insert(command.end(), probe.members.begin(), probe.members.end());
    commands.push_back(std::move(command));
  };
  if (probe.type == "hash") {
    add_for_all({"HMGET", probe.key});
    if (!field_expiry) return;
    return add_for_all({"HPEXPIRETIME", probe.key, "FIELDS", std::to_string(probe.members.size())});
  }
  // One by one: Redis before 6.2 has no command for several.
  for (const std::string& member : probe.members) {
    commands.push_back({probe.type == "set" ? "SISMEMBER" : "ZSCORE", probe.key, member});
  }
}

}  // namespace

void add_commands(const Probe& probe, size_t side, const BothAbilities& abilities,
                  std::vector<Command>& commands) {
  const auto add = [&commands](Command command) { commands.push_back(std::move(command)); };
  const std::string &key = probe.key, count = std::to_string(probe.count);
  const std::string first = std::to_string(probe.offset);
  switch (probe.kind) {
    case Kind::kKey:
    case Kind::kKeyOfCopy:
      add({"TYPE", key});
      add({has_absolute_expiry(abilities) ? "PEXPIRETIME" : "PTTL", key});
      if (probe.kind == Kind::kKey && abilities[side].memory_usage) add({"MEMORY", "USAGE", key});
      return;
    case Kind::kString:
      return add({"GETRANGE", key, first, std::to_string(probe.offset + kPageBytes - 1)});
    case Kind::kList:
      return add({"LRANGE", key, first, std::to_string(probe.offset + probe.count - 1)});
    case Kind::kScan:
      if (probe.cursors[side].empty()) return;
      return add({base::upper(probe.type.substr(0, 1)) + "SCAN", key, probe.cursors[side], "COUNT",
                  count});
    case Kind::kMembers:
      return add_member_commands(probe, abilities[side].field_expiry, commands);
    case Kind::kEntries:
      return add({"XRANGE", key, probe.first_id, "+", "COUNT", count});
    case Kind::kStreamHead:
      return add({"XINFO", "STREAM", key});
    case Kind::kGroups:
      return add({"XINFO", "GROUPS", key});
    case Kind::kConsumers:
      return add({"XINFO", "CONSUMERS", key, probe.group});
    case Kind::kPending:
      return add({"XPENDING", key, probe.group, probe.first_id, "+", count});
    case Kind::kDocument:
      return add({"JSON.GET", key});
    case Kind::kFilterHeader:
      return add({"BF.SCANDUMP", key, "0"});
    case Kind::kFilterBitmap:  // a cursor is an offset plus one
      return add({"BF.SCANDUMP", key, std::to_string(probe.offset + 1)});
    case Kind::kSuggestionCount:
      return add({"FT.SUGLEN", key});
    case Kind::kSuggestions:
      return add({"FT.SUGGET", key, "", "MAX", count, "WITHSCORES", "WITHPAYLOADS"});
    case Kind::kFunctions:
      if (abilities[side].functions) add({"FUNCTION", "LIST", "WITHCODE"});
      return;
  }
}

std::string judge(Probe& probe, const BothReplies& replies, const BothAbilities& abilities,
                  int64_t unix_ms, std::vector<Probe>& next) {
  Judge answers(probe, replies, next);
  switch (probe.kind) {
    case Kind::kKey:
    case Kind::kKeyOfCopy:
      return answers.key(has_absolute_expiry(abilities), unix_ms);
    case Kind::kString:
      return answers.string();
    case Kind::kList:
      return answers.list();
    case Kind::kScan:
      return answers.scan();
    case Kind::kMembers:
      return answers.members();
    case Kind::kEntries:
      return answers.entries();
    case Kind::kStreamHead:
      return answers.stream_head();
    case Kind::kGroups:
      return answers.groups();
    case Kind::kConsumers:
      return contrast_lists(base::concat("in group ", shown(probe.group), ", consumer"), "name",
                            answers.reply(kSource), answers.reply(kCopy), {});
    case Kind::kPending:
      return answers.pending();
    case Kind::kDocument:
      return answers.document();
    case Kind::kFilterHeader:
      return answers.filter_header();
    case Kind::kFilterBitmap:
      return answers.filter_bitmap();
    case Kind::kSuggestionCount:
      return answers.suggestion_count();
    case Kind::kSuggestions:
      return answers.suggestions();
    case Kind::kFunctions:
      break;
  }
  return contrast_lists("library", "library_name", answers.reply(kSource), answers.reply(kCopy),
                        {"library_code"});
}

}  // namespace kvorum::compare
