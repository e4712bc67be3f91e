#include "tests/simulation/shards/search_clients.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

namespace kvorum::simulation {

namespace {

// A write whose outcome was unknown may take effect after a later one.
constexpr std::string_view kRaiseVersion =
    "if tonumber(redis.call('HGET', KEYS[1], 'version') or 0) < tonumber(ARGV[2]) then "
    "redis.call('HSET', KEYS[1], 'id', ARGV[1], 'version', ARGV[2], 'text', 'tea') end";

Words search_by_score() { return words_of("FT.SEARCH alias tea RETURN 2 id version LIMIT 0 100"); }

int64_t number_at(const resp::Reply& pairs, size_t pair) {
  return base::parse_integer<int64_t>(pairs.elements.at(2 * pair + 1).text).value_or(-1);
}

}  // namespace

SearchClients::SearchClients(Federation& federation)
    : federation_(federation),
      world_(federation.world()),
      random_(~federation.world().parameters.seed) {
  for (const char* name : {"search answered", "search refused", "index changed"})
    federation.count(name, 0);
}

void SearchClients::start() {
  searches_ = changes_ = true;
  const auto new_line = [this]() -> RequestLine& {
    return lines_.emplace_back(world_, /*patience_us=*/3'000'000);
  };
  change(new_line(), 0);
  for (int i = 0; i < 2; ++i) {
    write(new_line());
    search(new_line());
  }
}

void SearchClients::later(int64_t most_us, std::function<void()> step) {
  world_.queue.after(random_.between(1, most_us), std::move(step));
}

// --- Writing.

void SearchClients::write(RequestLine& line) {
  if (!searches_) return;
  const size_t key = random_.below(kKeys);
  send_write(line, key, ++sent_[key], any_node_of(federation_, random_).id());
}

void SearchClients::send_write(RequestLine& line, size_t key, int64_t version, Endpoint node) {
  line.open(node);
  line.ask({"EVAL", std::string(kRaiseVersion), "1", base::concat("doc:{", key / 2, "}", key),
            base::concat(key), base::concat(version)},
           [=, this, &line](const resp::Reply* reply) {
             const std::string text = reply_text(reply);
             if (fate_of(reply) == Fate::kDone)
               acknowledged_[key] = std::max(acknowledged_[key], version);
             if (!text.starts_with("-MOVED ")) return later(40'000, [this, &line] { write(line); });
             const auto owner = base::parse_integer<Endpoint>(base::split(text, " -:").at(3));
             later(20'000, [=, this, &line] { send_write(line, key, version, owner.value_or(0)); });
           });
}

std::vector<Words> SearchClients::changes() const {
  constexpr std::string_view kSchema = " SCHEMA id NUMERIC version NUMERIC text TEXT";
  return {words_of(base::concat("FT._CREATEIFNX all PREFIX 1 doc:", kSchema)),
          words_of(base::concat("FT._CREATEIFNX odd PREFIX 1 doc: FILTER @id%2==1", kSchema)),
          {"FT.ALIASUPDATE", "alias", alias_is_of_all_ ? "all" : "odd"}};
}

// Shards that join by SHARD CREATE get the indexes only by a repetition.
void SearchClients::change(RequestLine& line, size_t step) {
  if (!changes_) return;
  line.open(any_node_of(federation_, random_).id());
  line.ask(changes().at(step), [=, this, &line](const resp::Reply* reply) {
    const std::string text = reply_text(reply);
    if (fate_of(reply) == Fate::kFailed && !text.contains("Unknown index name") &&
        !text.ends_with("repeat the command") && !text.contains("MISCONF At the shard") &&
        !text.ends_with("SHARD ALIGN INDEXES"))
      return world_.fail("a change of an index gets ", text);
    if (text == "OK") federation_.count("index changed");
    const size_t next = text == "OK" ? (step + 1) % changes().size() : 0;
    const bool is_through = text == "OK" && next == 0;
    if (is_through && searches_) alias_is_of_all_ = !random_.one_in(3);
    later(is_through ? 1'000'000 : 30'000, [=, this, &line] { change(line, next); });
  });
}

// --- Searching.

void SearchClients::search(RequestLine& line) {
  if (!searches_) return;
  line.open(any_node_of(federation_, random_).id());
  const Search begun{acknowledged_};
  const uint64_t kind = random_.below(3);
  if (kind == 0) {
    return read_page(line, words_of("FT.AGGREGATE alias * LOAD 2 @id @version WITHCURSOR COUNT 9"),
                     begun);
  }
  const Words groups =
      words_of("FT.AGGREGATE alias * GROUPBY 1 @id REDUCE MIN 1 @version REDUCE COUNT 0");
  line.ask(kind == 1 ? search_by_score() : groups, [=, this, &line](const resp::Reply* reply) {
    if (has_rows(reply)) kind == 1 ? judge_search(*reply, begun) : judge_groups(*reply, begun);
    later(30'000, [this, &line] { search(line); });
  });
}

void SearchClients::read_page(RequestLine& line, const Words& command, Search begun) {
  line.ask(command, [this, &line, begun = std::move(begun)](const resp::Reply* reply) mutable {
    if (!has_rows(reply)) return later(30'000, [this, &line] { search(line); });
    for (const resp::Reply& row : std::span(reply->elements.at(0).elements).subspan(1))
      begun.rows.push_back({static_cast<size_t>(number_at(row, 0)), number_at(row, 1)});
    const int64_t cursor = reply->elements.at(1).integer;
    if (cursor == 0) judge(begun);
    later(30'000, [this, &line, cursor, begun] {
      cursor == 0 || !line.is_open()
          ? search(line)
          : read_page(line, {"FT.CURSOR", "READ", "alias", base::concat(cursor)}, begun);
    });
  });
}

bool SearchClients::has_rows(const resp::Reply* reply) {
  const Fate fate = fate_of(reply);
  federation_.count(fate == Fate::kDone ? "search answered" : "search refused");
  const std::string text = reply_text(reply);
  const bool is_expected =
      std::ranges::any_of(std::array{": no such index", "SHARD ALIGN INDEXES", "Cursor not found"},
                          [&](std::string_view words) { return text.contains(words); });
  if (fate == Fate::kFailed && !is_expected) world_.fail("a search gets ", text);
  return fate == Fate::kDone;
}

void SearchClients::judge_search(const resp::Reply& reply, Search search) {
  for (size_t i = 2; i < reply.elements.size(); i += 2) {
    const resp::Reply& row = reply.elements[i];
    search.rows.push_back({static_cast<size_t>(number_at(row, 0)), number_at(row, 1)});
  }
  if (reply.elements.at(0).integer != std::ssize(search.rows))
    world_.fail("a search counts other keys than it returns: ", reply_text(&reply));
  judge(search);
}

void SearchClients::judge_groups(const resp::Reply& reply, Search search) {
  for (const resp::Reply& row : std::span(reply.elements).subspan(1)) {
    search.rows.insert(search.rows.end(), static_cast<size_t>(number_at(row, 2)),
                       {static_cast<size_t>(number_at(row, 0)), number_at(row, 1)});
  }
  judge(search);
}

void SearchClients::judge(const Search& search) {
  Versions found = {};
  bool is_of_all = false;
  for (const auto [key, version] : search.rows) {
    if (std::exchange(found.at(key), version) != 0) world_.fail("a search has key ", key, " twice");
    if (version > sent_[key]) world_.fail("a search has a version that nobody wrote");
    is_of_all |= key % 2 == 0;
  }
  for (size_t key = 0; key < kKeys; ++key) {
    if ((is_of_all || key % 2 == 1) && found[key] < search.acknowledged[key]) {
      world_.fail("a search has version ", found[key], " of key ", key, ", after ",
                  search.acknowledged[key], " was acknowledged");
    }
  }
}

void SearchClients::demand_answer() {
  if (!std::exchange(changes_, false)) return;
  alias_is_of_all_ = true;
  // A change that is under way may still move the alias.
  federation_.run_for(2000 * federation_.plan().region_timeout_ms);
  Site& site = federation_.site(random_.below(federation_.sites().size()));
  for (const Words& words : changes()) {
    const std::optional<resp::Reply> reply = federation_.insist(site, words);
    const std::string text = reply_text(reply.has_value() ? &*reply : nullptr);
    if (text != "OK") return world_.fail("healed, and still ", words[0], " gets ", text);
  }
  const Search begun{acknowledged_};
  const std::optional<resp::Reply> reply = federation_.insist(site, search_by_score());
  const resp::Reply* const rows = reply.has_value() ? &*reply : nullptr;
  if (fate_of(rows) != Fate::kDone)
    return world_.fail("healed, and still a search gets ", reply_text(rows));
  judge_search(*rows, begun);
}

}  // namespace kvorum::simulation
