#include "server/migration/changes/change_parts.h"

#include <algorithm>
#include <span>

#include "base/check.h"
#include "storage/changes/effect_commands.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/row.h"

namespace kvorum::server {

namespace {

constexpr char kPartOfEffects = 'e', kPartOfCommands = 'c';
constexpr size_t kChangePartBytes = size_t{256} << 10;

// A part of commands has the database, the key and the event, and then for each command the number
// of its words and the words. A word is its length plus one and its bytes, or 0 for the key: a long
// key would otherwise take more memory than its value.
void append_part_word(std::string_view word, std::string& out) {
  storage::append_varint(word.size() + 1, out);
  out += word;
}

uint64_t take_part_number(const char*& at) {
  uint64_t number = 0;
  at = storage::row_format::load_varint(at, number);
  return number;
}

std::string_view take_part_word(const char*& at, std::string_view key = {}) {
  const uint64_t number = take_part_number(at);
  if (number == 0) return key;
  return {std::exchange(at, at + number - 1), number - 1};
}

// 0: the command is not a key followed by elements.
size_t words_of_element(std::string_view command) {
  constexpr std::array<std::string_view, 6> kOfOneWord = {"SADD", "RPUSH", "LPUSH",
                                                          "HDEL", "SREM",  "ZREM"};
  if (command == "HSET" || command == "ZADD") return 2;
  return std::ranges::find(kOfOneWord, command) != kOfOneWord.end() ? 1 : 0;
}

// Each entry of a stream, and each field that expires, repeats the key in a change of its own.
bool makes_many_commands(const storage::Effect& effect) {
  return effect.value.size() * (1 + effect.key.size() / 32) > kChangePartBytes / 2;
}

}  // namespace

void ChangePartWriter::add_effect(const storage::Effect& effect, std::string_view event) {
  using enum storage::EffectKind;
  const bool has_value = storage::is_of_clients(effect.database) &&
                         (effect.kind == kSet || effect.kind == kSplice || effect.kind == kChange);
  const bool is_string = effect.type == storage::ValueType::kString;
  const bool stays = !has_value || (is_string ? effect.value.size() <= kLargeValueBytes
                                              : !makes_many_commands(effect));
  if (stays) {
    if (open_.empty()) open_ += kPartOfEffects;
    storage::encode_effect(effect, open_);
    if (open_.size() >= kChangePartBytes) finish_part();
    return;
  }
  finish_part();
  if (is_string) {
    storage::ByteSource source(effect.value);
    base::Steps steps = add_long_string(effect, {source, 0, effect.value.size()}, event);
    while (steps.advance()) continue;
  } else {
    storage::EffectCommands(*this, shared_).add(effect, event);
  }
  finish_part();
}

base::Steps ChangePartWriter::add_long_value(storage::Effect set, storage::ByteRange value,
                                             std::string_view event) {
  finish_part();
  if (set.type == storage::ValueType::kString) {
    co_await add_long_string(set, value, event);
  } else {
    storage::EffectCommands commands(*this, shared_);
    co_await commands.add_in_steps(set, value, event);
  }
  finish_part();
}

// The expiry comes last: SETRANGE would make a key anew that had expired in the consumer's copy.
base::Steps ChangePartWriter::add_long_string(storage::Effect effect, storage::ByteRange value,
                                              std::string_view event) {
  using enum storage::EffectKind;
  if (event.empty()) event = storage::event_name(effect);
  if (event.empty() && effect.kind == kSet) event = "set";
  storage::EffectCommands commands(*this, shared_);
  storage::Effect piece = effect;
  piece.expiry_ms = 0;
  for (; !value.empty(); piece.offset += kChangePartBytes, co_await std::suspend_always()) {
    piece.value = value.take(kChangePartBytes).view();
    commands.add(piece, event);
    piece.kind = kSplice;
  }
  if (effect.kind != kSet || effect.expiry_ms == 0) co_return;
  commands.add({.kind = kSetExpiry,
                .database = effect.database,
                .key = effect.key,
                .expiry_ms = effect.expiry_ms},
               event);
}

// A thousand elements fit into one command, however long they are. Here they are cut by bytes.
void ChangePartWriter::add(const storage::Change& change) {
  const std::span<const std::string_view> words = change.command;
  const size_t step = words.size() < 3 ? 0 : words_of_element(words[0]);
  if (step == 0) return add_command(change);
  std::vector<std::string_view> shorter;
  storage::Change piece = change;
  for (size_t i = 2; i < words.size();) {
    shorter.assign({words[0], words[1]});
    for (size_t bytes = 0; i < words.size() && (bytes < kChangePartBytes || i % step != 0); ++i) {
      bytes += shorter.emplace_back(words[i]).size();
    }
    piece.command = shorter;
    add_command(piece);
  }
}

void ChangePartWriter::add_command(const storage::Change& change) {
  constexpr size_t kChangeHeadBytes = 128, kWordHeadBytes = 8;
  CHECK(change.database.has_value() && change.key.has_value());
  const std::string_view key = *change.key;
  if (open_.empty()) {
    open_ += kPartOfCommands;
    storage::append_varint(*change.database, open_);
    append_part_word(key, open_);
    append_part_word(change.event, open_);
  }
  storage::append_varint(change.command.size(), open_);
  reply_bytes_ += kChangeHeadBytes + key.size();
  for (const std::string_view word : change.command) {
    word == key ? storage::append_varint(0, open_) : append_part_word(word, open_);
    reply_bytes_ += kWordHeadBytes + word.size();
  }
  if (reply_bytes_ >= kChangePartBytes) finish_part();
}

void ChangePartWriter::finish_part() {
  if (!open_.empty()) parts_.push_back(std::exchange(open_, {}));
  reply_bytes_ = 0;
}

void ChangePartWriter::end() {
  if (open_.empty() && parts_.empty()) open_ += kPartOfEffects;
  finish_part();
}

bool part_has_effects(std::string_view part) { return part.starts_with(kPartOfEffects); }

void give_part_commands(std::string_view part, storage::ChangeSink& sink) {
  CHECK(part.starts_with(kPartOfCommands));
  const char* at = part.data() + 1;
  const auto database = static_cast<int>(take_part_number(at));
  const std::string_view key = take_part_word(at), event = take_part_word(at);
  if (!sink.wants(database, key)) return;
  std::vector<std::string_view> words;
  while (at < part.data() + part.size()) {
    words.resize(take_part_number(at));
    for (std::string_view& word : words) word = take_part_word(at, key);
    sink.add({.database = database, .key = key, .event = event, .command = words});
  }
}

}  // namespace kvorum::server
