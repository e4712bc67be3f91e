// Reads what rdb_stream.h describes. Only what commands cannot bring about is refused: after
// XSETID, deleted entries, groups and pending entries may have any ID, and any count may be read.
#include <algorithm>
#include <bit>
#include <set>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/rdb/packed_elements.h"
#include "storage/types/stream/rdb_stream.h"
#include "storage/types/stream/stream_node.h"

namespace kvorum::storage {
namespace {

StreamId id_of_bytes(std::string_view bytes) {
  return {std::byteswap(load_little_endian<uint64_t>(bytes.data())),
          std::byteswap(load_little_endian<uint64_t>(bytes.data() + sizeof(uint64_t)))};
}

// The entries of one node, one after the other. False: it is damaged.
class RdbNodeReader {
 public:
  // `max_bytes`: for the list of an entry's words.
  RdbNodeReader(StreamId id, uint64_t max_bytes)
      : id_(id), max_fields_(max_bytes / (2 * sizeof(std::string_view))) {}

  bool open(std::string_view listpack) {
    const bool sound = visit_listpack(listpack, [this](std::string_view element) {
      append_row({.name = element}, RowTail::kNothing, elements_);
      loop_.step();
      return true;
    });
    rest_ = elements_;
    uint64_t zero = 0;
    return sound && take_number(live_) && take_number(deleted_) && take_field_count(shared_) &&
           take_words(shared_, 0, 2) && take_number(zero) && zero == 0;
  }
  // The node's ID and names; the values mean nothing.
  NewStreamEntry pattern() const { return {id_, shared_}; }
  bool at_end() const { return rest_.empty(); }
  bool counts_agree() const { return live_ == 0 && deleted_ == 0; }

  // `entry` is valid until the next call.
  bool next(NewStreamEntry& entry, bool& deleted) {
    uint64_t flags = 0;
    StreamId offset;
    if (!take_number(flags) || !take_number(offset.ms) || !take_number(offset.sequence)) {
      return false;
    }
    const bool own_names = (flags & kRdbEntryHasNamesOfNode) == 0;
    const bool taken =
        own_names ? take_field_count(own_) && take_words(own_, 0, 1) : take_words(shared_, 1, 2);
    entry = {{id_.ms + offset.ms, id_.sequence + offset.sequence}, own_names ? own_ : shared_};
    deleted = (flags & kRdbEntryDeleted) != 0;
    --(deleted ? deleted_ : live_);
    uint64_t elements = 0;
    return taken && !entry.words.empty() && take_number(elements) &&
           elements == (own_names ? own_.size() + 4 : shared_.size() / 2 + 3);
  }

 private:
  using Words = std::vector<std::string_view>;

  bool take_word(std::string_view& word) {
    Row row;
    if (!take_row(rest_, RowTail::kNothing, row)) return false;
    word = row.name;
    loop_.step();
    return true;
  }
  bool take_number(uint64_t& number) {
    std::string_view word;
    if (!take_word(word)) return false;
    const auto parsed = base::parse_integer<int64_t>(word);
    number = static_cast<uint64_t>(parsed.value_or(0));
    return parsed.has_value();
  }
  bool take_field_count(Words& words) {
    uint64_t fields = 0;
    if (!take_number(fields) || fields > rest_.size() || fields > max_fields_) return false;
    words.resize(2 * fields);
    return true;
  }
  bool take_words(Words& words, size_t first, size_t step) {
    for (size_t i = first; i < words.size(); i += step) {
      if (!take_word(words[i])) return false;
    }
    return true;
  }

  const StreamId id_;
  const uint64_t max_fields_;
  std::string elements_;  // as rows
  std::string_view rest_;
  uint64_t live_ = 0;  // entries that should still come
  uint64_t deleted_ = 0;
  Words shared_;  // the node's names, each with room for a value
  Words own_;
  base::LongLoop loop_;
};

class RdbStreamReader {
 public:
  RdbStreamReader(RdbInput& input, RdbType type, std::string_view active_times, uint64_t max_bytes)
      : input_(input), type_(type), active_times_(active_times), max_bytes_(max_bytes) {}

  bool read(std::string& rows);

 private:
  struct Delivery {
    StreamId id;
    uint64_t time_ms = 0;
    uint64_t count = 0;
    bool owned = false;
  };
  struct Group {
    std::string_view name;
    std::vector<Delivery> pending;  // by ID
    size_t owned = 0;
    std::set<std::string> consumers;
  };

  bool read_node();
  bool read_entries(RdbNodeReader& reader, StreamNode& node);
  bool read_head();
  bool read_group();
  bool read_pending(Group& group);
  bool read_consumer(Group& group);
  // `released`: as in StreamPending.
  bool read_owned(Group& group, std::string_view consumer, uint64_t released);
  bool read_released(Group& group);
  bool read_idempotence();
  bool read_producer(std::set<std::string>& producers, uint64_t& tokens);
  bool take_new_name(std::set<std::string>& names, std::string_view& name);

  bool take_id(StreamId& id) {
    return input_.take_length(id.ms) && input_.take_length(id.sequence);
  }
  bool take_id_bytes(StreamId& id) {
    std::string_view bytes;
    if (!input_.take(sizeof(StreamId), bytes)) return false;
    id = id_of_bytes(bytes);
    return true;
  }
  // Rows repeat names that the input has once, so they can be far larger.
  template <typename Part>
  bool add(const Part& part) {
    const size_t before = rows_.size();
    append_stream_row(part, rows_);
    loop_.step(1 + (rows_.size() - before) / 256);
    return rows_.size() <= max_bytes_ || input_.refuse(kRdbValueTooLarge);
  }

  RdbInput& input_;
  const RdbType type_;
  std::string_view active_times_;  // of the consumers that are still to come
  const uint64_t max_bytes_;
  StreamHead head_;
  std::string rows_;  // all but the head
  uint64_t length_ = 0;
  StreamId first_entry_;
  StreamId last_entry_;
  std::set<std::string> groups_;
  base::LongLoop loop_;
};

bool RdbStreamReader::read(std::string& rows) {
  if (!input_.take_counted([this] { return read_node(); }) || !read_head() ||
      !input_.take_counted([this] { return read_group(); }) ||
      (type_ >= RdbType::kStream4 && !read_idempotence())) {
    return false;
  }
  append_stream_row(head_, rows);
  base::append_long(rows, rows_);
  return rows.size() <= max_bytes_ || input_.refuse(kRdbValueTooLarge);
}

bool RdbStreamReader::read_node() {
  std::string_view bytes;
  if (!input_.take_string(bytes)) return false;
  if (bytes.size() != sizeof(StreamId)) return input_.refuse("a stream's node without an ID");
  const StreamId id = id_of_bytes(bytes);
  if (length_ > 0 && id <= last_entry_) return input_.refuse("a stream's nodes are out of order");
  RdbNodeReader reader(id, max_bytes_);
  if (!input_.take_string(bytes)) return false;
  if (!reader.open(bytes)) return input_.refuse("a damaged node of a stream");
  StreamNode node;
  add_to_node(reader.pattern(), node);
  node.entries = 0;
  node.bytes = bytes.size();
  const uint64_t length_before = length_;
  if (!read_entries(reader, node)) return false;
  if (length_ == length_before) return true;  // a trim can leave a node of deleted entries
  if (length_before > 0 && !add(head_.open_node)) return false;
  head_.open_node = node;
  return true;
}

bool RdbStreamReader::read_entries(RdbNodeReader& reader, StreamNode& node) {
  for (; !reader.at_end(); ++node.entries) {
    NewStreamEntry entry;
    bool deleted = false;
    if (!reader.next(entry, deleted)) return input_.refuse("a damaged entry of a stream");
    node.last = std::max(entry.id, last_entry_);
    if (deleted) continue;
    if (entry.id <= last_entry_) return input_.refuse("a stream's entries are out of order");
    node.first = std::min(node.first, entry.id);
    if (length_++ == 0) first_entry_ = entry.id;
    last_entry_ = entry.id;
    if (!add(entry)) return false;
  }
  return reader.counts_agree() || input_.refuse("a stream's node with a wrong count of entries");
}

bool RdbStreamReader::read_head() {
  uint64_t length = 0;
  if (!input_.take_length(length)) return false;
  if (length != length_ && !input_.tolerate("a stream with a wrong length")) return false;
  length = length_;
  if (!take_id(head_.last_id)) return false;
  if (head_.last_id < last_entry_) return input_.refuse("an entry above its stream's last ID");
  head_.entries_added = length;
  if (type_ == RdbType::kStream) return true;
  StreamId first_id;  // follows from the entries
  return take_id(first_id) && take_id(head_.max_deleted_id) &&
         input_.take_length(head_.entries_added) &&
         (head_.entries_added >= length || input_.refuse("more entries than were ever added"));
}

bool RdbStreamReader::take_new_name(std::set<std::string>& names, std::string_view& name) {
  if (!input_.take_string(name)) return false;
  if (name.size() > kMaxStreamNameBytes) return input_.refuse("a name of more than 4096 bytes");
  const auto [kept, added] = names.insert(base::copy_of_long(name));
  name = *kept;
  return added || input_.refuse("the same name twice");
}

bool RdbStreamReader::read_group() {
  Group group;
  StreamId delivered;
  if (!take_new_name(groups_, group.name) || !take_id(delivered)) return false;
  uint64_t entries_read = assumed_entries_read(delivered, length_, first_entry_, head_.last_id);
  if (type_ >= RdbType::kStream2 && !input_.take_length(entries_read)) return false;
  if (!add(StreamGroup{group.name, delivered, entries_read}) ||
      !input_.take_counted([&] { return read_pending(group); }) ||
      !input_.take_counted([&] { return read_consumer(group); }) ||
      (type_ >= RdbType::kStream5 && !read_released(group))) {
    return false;
  }
  return group.owned == group.pending.size() || input_.refuse("a pending entry without a consumer");
}

bool RdbStreamReader::read_pending(Group& group) {
  Delivery delivery;
  if (!take_id_bytes(delivery.id)) return false;
  if (!group.pending.empty() && delivery.id <= group.pending.back().id) {
    return input_.refuse("pending entries are out of order");
  }
  if (!input_.take_number(delivery.time_ms) || !input_.take_length(delivery.count)) return false;
  if (delivery.time_ms > kMaxStreamTimeMs) delivery.time_ms = 0;  // before 1970
  group.pending.push_back(delivery);
  return true;
}

bool RdbStreamReader::read_consumer(Group& group) {
  StreamConsumer consumer = {.group = group.name};
  if (!take_new_name(group.consumers, consumer.name) || !input_.take_number(consumer.seen_ms)) {
    return false;
  }
  consumer.active_ms = consumer.seen_ms;
  if (active_times_.size() >= sizeof(uint64_t)) {
    consumer.active_ms = load_little_endian<uint64_t>(active_times_.data());
    active_times_.remove_prefix(sizeof(uint64_t));
  }
  return (type_ < RdbType::kStream3 || input_.take_number(consumer.active_ms)) && add(consumer) &&
         input_.take_counted([&] { return read_owned(group, consumer.name, 0); });
}

bool RdbStreamReader::read_owned(Group& group, std::string_view consumer, uint64_t released) {
  StreamId id;
  if (!take_id_bytes(id)) return false;
  const auto found = std::partition_point(group.pending.begin(), group.pending.end(),
                                          [id](const Delivery& each) { return each.id < id; });
  if (found == group.pending.end() || found->id != id) {
    return input_.refuse("a consumer's entry that is not pending");
  }
  if (found->owned) return input_.refuse("a pending entry that is owned twice");
  found->owned = true;
  ++group.owned;
  return add(StreamPending{group.name, id, consumer, found->time_ms, found->count, released});
}

bool RdbStreamReader::read_released(Group& group) {
  uint64_t place = 0;
  return input_.take_counted([&] { return read_owned(group, "", ++place); });
}

bool RdbStreamReader::read_idempotence() {
  StreamIdempotence idempotence;
  if (!input_.take_length(idempotence.duration_s) || !input_.take_length(idempotence.max_tokens)) {
    return false;
  }
  if (idempotence.duration_s - 1 >= uint64_t{kMaxIdempotenceSeconds} ||
      idempotence.max_tokens - 1 >= uint64_t{kMaxIdempotenceTokens}) {
    return input_.refuse("a stream's IDMP-DURATION or IDMP-MAXSIZE is out of range");
  }
  std::set<std::string> producers;
  uint64_t tokens = 0;
  if (!input_.take_counted([&] { return read_producer(producers, tokens); }) ||
      !input_.take_length(idempotence.tokens_added) ||
      !input_.take_length(idempotence.duplicates)) {
    return false;
  }
  // Redis writes these numbers for every stream. One that has not used them stays without.
  return (tokens == 0 && idempotence == StreamIdempotence()) || add(idempotence);
}

bool RdbStreamReader::read_producer(std::set<std::string>& producers, uint64_t& tokens) {
  StreamToken token;
  std::set<std::string> own;
  return take_new_name(producers, token.producer) && input_.take_counted([&] {
    ++tokens;
    return take_new_name(own, token.token) && take_id(token.id) && add(token);
  });
}

}  // namespace

bool take_stream(RdbInput& input, RdbType type, std::string_view active_times, uint64_t max_bytes,
                 std::string& rows) {
  return RdbStreamReader(input, type, active_times, max_bytes).read(rows);
}

}  // namespace kvorum::storage
