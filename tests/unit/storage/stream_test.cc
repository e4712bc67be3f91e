// Streams against a plain model, and their bytes. keyspace_test.cc and snapshot_writer_test.cc have
// them among the other types.
#include "storage/types/stream/stream.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/escaping.h"
#include "storage/types/stream/stream_change.h"
#include "storage/values/digest.h"
#include "tests/support/collection_model.h"
#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kStreamSeed = 11;

std::string stream_bytes(const LargeValue& stream) {
  std::string rows;
  stream.visit_encoded([&](std::string_view piece) { rows += piece; });
  return rows;
}

void expect_index_by_age(const Stream& stream, std::string_view group) {
  const auto listed = [](const StreamRange<StreamPending>& range) {
    std::vector<std::tuple<bool, uint64_t, uint64_t, StreamId, std::string_view, uint64_t>> list;
    for (const StreamPending& each : range) {
      list.emplace_back(each.released == 0, each.released, each.delivered_ms, each.id,
                        each.consumer, each.deliveries);
    }
    return list;
  };
  auto sorted = listed(stream.pending(group));
  std::sort(sorted.begin(), sorted.end());
  EXPECT_EQ(listed(stream.pending_by_age(group)), sorted);
  std::erase_if(sorted, [](const auto& each) { return std::get<bool>(each); });
  EXPECT_EQ(listed(stream.released(group)), sorted);
}

void expect_token_indexes(const Stream& stream) {
  uint64_t of_producers = 0;
  const auto expect_stored_in_order = [&](const StreamRange<StreamToken>& tokens) {
    StreamId last;
    for (const StreamToken& each : tokens) {
      const auto stored = stream.find_token(each.producer, each.token);
      EXPECT_TRUE(stored.has_value() && stored->id == each.id && last <= each.id);
      last = each.id;
    }
  };
  expect_stored_in_order(stream.tokens());
  stream.visit_producers([&](const StreamRange<StreamToken>& tokens) {
    expect_stored_in_order(tokens);
    EXPECT_EQ(tokens.front().producer, tokens.back().producer);
    of_producers += tokens.size();
  });
  EXPECT_EQ(of_producers, stream.tokens().size());
}

void expect_indexes_of_all_groups(const Stream& stream) {
  StreamId lowest = kMaxStreamId;
  for (const StreamGroup& group : stream.groups()) lowest = std::min(lowest, group.last_id);
  EXPECT_EQ(stream.delivered_to_all(), lowest);
  std::vector<std::tuple<StreamId, std::string_view>> sorted, indexed;
  for (const std::string_view group : {"", "\xff", "\xff\xff"}) {
    for (const StreamPending& each : stream.pending(group)) sorted.emplace_back(each.id, group);
  }
  std::sort(sorted.begin(), sorted.end());
  for (const StreamReference& each : stream.pending_in_any_group({}, kMaxStreamId)) {
    indexed.emplace_back(each.id, each.group);
    uint64_t groups = 0;
    for (const auto& other : sorted) groups += std::get<StreamId>(other) == each.id ? 1u : 0u;
    EXPECT_EQ(stream.pending_in_any_group(each.id, each.id).size(), groups);
  }
  EXPECT_EQ(indexed, sorted);
}

// Everything that is kept up to date is as if computed afresh from the rows.
void expect_stream_of(const Stream& stream, const std::string& rows) {
  ASSERT_EQ(stream_bytes(stream), rows);
  ASSERT_TRUE(are_stream_rows(rows));
  const RowsHash afresh = hash_rows(ValueType::kStream, kStreamSeed, rows);
  EXPECT_EQ(stream.hash(), afresh.hash);
  EXPECT_EQ(stream.size(), afresh.rows);
  EXPECT_EQ(stream.encoded_bytes(), rows.size());
  uint64_t parts = 1 + stream.length() + stream.nodes().size() + stream.groups().size();
  for (const std::string_view group : {"", "\xff", "\xff\xff"}) {
    parts += stream.consumers(group).size() + stream.pending(group).size();
    expect_index_by_age(stream, group);
    for (const std::string_view consumer : {"", "c", "cc", "ccc"}) {
      std::vector<std::tuple<StreamId, uint64_t, uint64_t>> filtered, owned;
      for (const StreamPending& each : stream.pending(group)) {
        if (each.consumer == consumer && each.released == 0)
          filtered.emplace_back(each.id, each.delivered_ms, each.deliveries);
      }
      for (const StreamPending& each : stream.pending_of(group, consumer)) {
        owned.emplace_back(each.id, each.delivered_ms, each.deliveries);
      }
      EXPECT_EQ(owned, filtered);
    }
  }
  parts += stream.tokens().size() + (stream.idempotence().has_value() ? 1 : 0);
  EXPECT_EQ(parts, afresh.rows);
  expect_token_indexes(stream);
  expect_indexes_of_all_groups(stream);
}

TEST(StreamValue, ChangesAsTheModelDoesAndIsUndoneWhileClonesAreHeld) {
  simulation::Random random{1};
  const auto stream = Stream::create(kStreamSeed, {});
  struct Step {
    std::string undo;
    std::string before;
    LargeValue::Reference clone;
  };
  std::vector<Step> steps;
  std::string model = stream_bytes(*stream);
  for (int i = 0; i < 200; ++i) {
    Step& step = steps.emplace_back(Step{{}, model, i % 20 == 0 ? stream->clone() : nullptr});
    const std::string change =
        random_change(ValueType::kStream, 0, [&](uint64_t n) { return random.below(n); });
    ASSERT_TRUE(is_stream_change(change));
    stream->change(change, &step.undo);
    model = change_rows(ValueType::kStream, model, change);
    ASSERT_NO_FATAL_FAILURE(expect_stream_of(*stream, model));
  }
  expect_stream_of(*Stream::create(kStreamSeed, model), model);
  for (; !steps.empty(); steps.pop_back()) {
    const Step& step = steps.back();
    stream->undo(step.undo);
    ASSERT_NO_FATAL_FAILURE(expect_stream_of(*stream, step.before));
    if (step.clone != nullptr) expect_stream_of(static_cast<Stream&>(*step.clone), step.before);
  }
  EXPECT_EQ(stream->memory_bytes(), Stream::create(kStreamSeed, {})->memory_bytes());
}

// IDs of one millisecond share the prefix by which the tree's inner nodes are ordered.
TEST(StreamValue, EntriesAreFoundInADeepTreeAfterATrimIsUndone) {
  constexpr uint64_t kEntries = 6000;
  const auto id_of = [](uint64_t i) { return StreamId{1'700'000'000'000 + i / 700, i % 700}; };
  const std::string_view words[] = {"field", "value"};
  const auto stream = Stream::create(kStreamSeed, {});
  std::string add, trim, undo;
  for (uint64_t i = 0; i < kEntries; ++i) append_put_step(NewStreamEntry{id_of(i), words}, add);
  stream->change(add, nullptr);
  append_take_range_step(stream_name::entry({}), stream_name::entry(id_of(3999)), trim);
  stream->change(trim, &undo);
  EXPECT_EQ(stream->entries().front().id, id_of(4000));
  stream->undo(undo);
  for (uint64_t i = 0; i < kEntries; i += 7) {
    ASSERT_EQ(stream->entries(id_of(i)).size(), kEntries - i);
    ASSERT_EQ(stream->entries(id_of(i / 2), id_of(i)).back().id, id_of(i));
  }
}

TEST(StreamValue, TheSearchForAClaimEndsAtWhatIsNotDueAndLeavesOutWhatIsTrimmed) {
  const std::string_view words[] = {"f", "v"};
  const auto stream = Stream::create(kStreamSeed, {});
  std::string add;
  for (uint64_t i = 1; i <= 100; ++i) {
    append_put_step(NewStreamEntry{{i, 0}, words}, add);
    append_put_step(StreamPending{"g", {i, 0}, "c", 1000 + i, 1}, add);
  }
  stream->change(add, nullptr);
  const auto remove = [&](uint64_t first, uint64_t last) {
    std::string change;
    append_take_range_step(stream_name::entry({first, 0}), stream_name::entry({last, 0}), change);
    stream->change(change, nullptr);
  };
  const auto expect_next = [&](uint64_t now_ms, uint64_t due_ms, uint64_t looked_at) {
    const Stream::NextClaim next = stream->next_claim("g", 500, now_ms);
    EXPECT_EQ(next.due_ms, due_ms) << now_ms;
    EXPECT_EQ(next.looked_at, looked_at) << now_ms;
  };
  remove(1, 20);
  expect_next(1400, 1501, 1);
  expect_next(1510, 1511, 11);
  expect_next(9000, 1521, 21);
  remove(21, 97);
  expect_next(1590, 1598, 3);
  expect_next(9000, 1598, 1);
  remove(98, 100);
  expect_next(9000, UINT64_MAX, 0);
}

std::string change_with_every_part() {
  const std::string_view words[] = {"f", "v"};
  std::string change;
  append_put_step(StreamHead{{1, 2}, {3, 4}, 5, {{6, 7}, {8, 9}, 10, 11, 12}}, change);
  append_put_step(NewStreamEntry{{258, 0}, words}, change);
  append_put_step(StreamNode{{1, 2}, {3, 4}, 5, 6, 7}, change);
  append_put_step(StreamGroup{"g", {1, 2}, 3}, change);
  append_put_step(StreamConsumer{"g", "c", 128}, change);
  append_put_step(StreamPending{"g", {1, 2}, "c", 3, 4}, change);
  append_take_step(stream_name::group("h"), change);
  append_take_range_step(stream_name::entry({}), stream_name::entry({1, 0}), change);
  return change;
}

TEST(StreamValue, GoldenBytes) {
  EXPECT_EQ(absl::BytesToHexString(change_with_every_part()),
            "0101000c0102030405060708090a0b0c"
            "01050102010200050201660176"
            "01050201010102050304050607"
            "0102036703010203"
            "010404016763028001"
            "01070501670101010203030463"
            "02020368"
            "03030100000401010100");
}

std::string change_of_version_9() {
  std::string change;
  append_put_step(StreamConsumer{"g", "c", 5, 3}, change);
  append_put_step(StreamConsumer{"g", "d", 5, kNeverActive}, change);
  append_put_step(StreamPending{.group = "g", .id = {1, 2}, .deliveries = 4, .released = 3},
                  change);
  append_put_step(StreamIdempotence{1, 2, 3, 4}, change);
  append_put_step(StreamToken{"p", "t", {1, 2}}, change);
  return change;
}

TEST(StreamValue, GoldenBytesOfVersion9) {
  EXPECT_EQ(absl::BytesToHexString(change_of_version_9()),
            "010404016763020504"
            "010404016764020500"
            "0107050167010101020b8380808080808080800104"
            "0101060401020304"
            "010407017074020102");
}

TEST(StreamValue, AnEntryWithAConsumerAndANegativeTimeIsNotReleased) {
  constexpr uint64_t kNegativeMs = UINT64_MAX - 4;
  const std::string_view words[] = {"f", "v"};
  std::string change;
  append_put_step(NewStreamEntry{{1, 0}, words}, change);
  append_put_step(StreamPending{"g", {1, 0}, "c", kNegativeMs, 1}, change);
  const auto stream = Stream::create(kStreamSeed, {});
  stream->change(change, nullptr);
  EXPECT_TRUE(stream->released("g").empty());
  for (const auto& range :
       {stream->pending("g"), stream->pending_of("g", "c"), stream->pending_by_age("g")}) {
    ASSERT_EQ(range.size(), 1u);
    EXPECT_EQ(range.front().released, 0u);
    EXPECT_EQ(range.front().delivered_ms, kNegativeMs);
  }
  EXPECT_EQ(stream->next_claim("g", 100, 1000).due_ms, UINT64_MAX);
}

TEST(StreamValue, ADamagedChangeIsRefusedOrLeavesAReadableStream) {
  const std::string whole = change_with_every_part() + change_of_version_9();
  int refused = 0;
  for (size_t at = 0; at < whole.size(); ++at) {
    for (const int byte : {0, 1, 2, 3, 5, 6, 7, 8, 9, 0x80, 0xf1}) {
      std::string change = whole;
      change[at] = static_cast<char>(byte);
      if (!is_stream_change(change)) {
        ++refused;
        continue;
      }
      const auto stream = Stream::create(kStreamSeed, {});
      const std::string empty = stream_bytes(*stream);
      std::string undo;
      stream->change(change, &undo);
      EXPECT_TRUE(are_stream_rows(stream_bytes(*stream)));
      for (const StreamEntry& entry : stream->entries()) {
        std::string row;
        append_stream_row(entry, row);
        EXPECT_NE(change.find(row), std::string::npos);
      }
      stream->undo(undo);
      EXPECT_EQ(stream_bytes(*stream), empty);
    }
  }
  EXPECT_GT(refused, 300);
}

TEST(StreamValue, HasExactlyOneHead) {
  std::string head, group, take;
  append_stream_row(StreamHead(), head);
  append_stream_row(StreamGroup{"g"}, group);
  EXPECT_TRUE(are_stream_rows(head + group));
  for (const std::string& rows : {std::string(), group, group + head, head + head}) {
    EXPECT_FALSE(are_stream_rows(rows));
  }
  append_take_step(std::string(1, '\0'), take);
  EXPECT_FALSE(is_stream_change(take));
}

}  // namespace
}  // namespace kvorum::storage
