#include "server/cluster/wire/packed_commands.h"

#include <algorithm>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/databases.h"

namespace kvorum::server::peer {
namespace {

using storage::append_sized;
using storage::append_varint;
using storage::store_varint;
using storage::take_sized;
using storage::take_varint;

// A packed command's flags. Those with `Has` say which of the optional fields follow.
enum CommandBit : uint64_t {
  kIsTransaction = 1 << 0,
  kUsesResp3 = 1 << 1,
  kRollsBack = 1 << 2,
  kRecordsReply = 1 << 3,
  kKeepsDatabase = 1 << 4,
  kWasCounted = 1 << 5,
  kHasSerial = 1 << 6,
  kHasWaited = 1 << 7,
  kHasDescription = 1 << 8,
  kHasScript = 1 << 9,
  kReportsKeys = 1 << 10,
  kHasAttachment = 1 << 11,
  kAfterLostWrite = 1 << 12,
  kOwnQuorum = 1 << 13,
  kWatchReturnsLsn = 1 << 14,
  kReturnsLastIds = 1 << 15,
  kOptionalFields = kHasSerial | kHasWaited | kHasDescription | kHasScript | kHasAttachment,
  kAllCommandBits = (1 << 16) - 1,
};
enum ClientBit : uint64_t {
  kIsMonitored = 1 << 0,
  kNoTouch = 1 << 1,
  kNoEvict = 1 << 2,
  kHasSizes = 1 << 3,
  kHasLogin = 1 << 4,
  kHasDatabases = 1 << 5,
};

// Up to here it costs less to clear a string and write into it than to append piece by piece.
constexpr size_t kShortWordsBytes = 4096;

uint64_t bit_if(bool set, uint64_t bit) { return set ? bit : 0; }

// Inlined, so that a caller which looks at few of the fields does not pay for storing the others.
[[gnu::always_inline]] inline bool take_fields(std::string_view& bytes, PackedCommand& command) {
  uint64_t bits = 0, database = 0, quorum = 0;
  if (!take_varint(bytes, bits) || !take_varint(bytes, database) || !take_varint(bytes, quorum)) {
    return false;
  }
  if (bits > kAllCommandBits || database >= storage::kMaxDatabases || quorum > UINT16_MAX)
    return false;
  command.settings = {static_cast<uint16_t>(database),
                      bits & kUsesResp3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2,
                      static_cast<uint16_t>(quorum),
                      (bits & kRollsBack) != 0,
                      (bits & kIsTransaction) != 0,
                      (bits & kOwnQuorum) != 0};
  command.keeps_database = (bits & kKeepsDatabase) != 0;
  command.records_reply = (bits & kRecordsReply) != 0;
  command.after_lost_write = (bits & kAfterLostWrite) != 0;
  command.watch_returns_lsn = (bits & kWatchReturnsLsn) != 0;
  command.returns_last_ids = (bits & kReturnsLastIds) != 0;
  command.counted = (bits & kWasCounted) != 0;
  command.reports_keys = (bits & kReportsKeys) != 0;
  command.serial = command.waited_us = 0;
  command.description = command.script = command.attachment = {};
  if (!(bits & kOptionalFields)) return take_sized(bytes, command.words);
  return (!(bits & kHasSerial) || take_varint(bytes, command.serial)) &&
         (!(bits & kHasWaited) || take_varint(bytes, command.waited_us)) &&
         (!(bits & kHasDescription) || take_sized(bytes, command.description)) &&
         (!(bits & kHasScript) || take_sized(bytes, command.script)) &&
         (!(bits & kHasAttachment) || take_sized(bytes, command.attachment)) &&
         take_sized(bytes, command.words) && command.waited_us <= INT64_MAX / 2;
}

// Takes one command from the front of `words`, and keeps only the argument after its name.
bool skip_words(std::string_view& words, std::string_view& second, base::LongLoop& loop) {
  uint64_t count = 0;
  if (!take_varint(words, count) || count == 0) return false;
  second = {};
  std::string_view argument;
  for (uint64_t i = 0; i < count; ++i) {
    if (!take_sized(words, argument)) return false;
    if (i == 1) second = argument;
    loop.step();
  }
  return true;
}

template <class Arguments>
void append_arguments(const Arguments& arguments, std::string& out) {
  size_t bytes = 0;
  for (const auto& each : arguments) bytes += storage::varint_size(each.size()) + each.size();
  bytes += storage::varint_size(arguments.size());
  if (const size_t begin = out.size(); bytes <= kShortWordsBytes && begin < base::kStretchBytes) {
    out.resize(begin + bytes);
    char* to = store_varint(out.data() + begin, arguments.size());
    for (const auto& each : arguments) {
      to = std::copy(each.begin(), each.end(), store_varint(to, each.size()));
    }
    return;
  }
  if (bytes > base::kStretchBytes) {
    base::reserve_long(out, bytes);
  } else if (out.empty()) {
    out.reserve(bytes);
  }
  append_varint(arguments.size(), out);
  base::LongLoop loop;
  for (const auto& each : arguments) {
    append_sized(each, out);
    loop.step();
  }
}

void append_login(const RemoteLogin& login, std::string& out) {
  const Credential& credential = login.credential;
  append_sized(login.user, out);
  append_varint(login.user_id, out);
  append_varint(login.verified ? 1 : 0, out);
  append_varint(static_cast<uint64_t>(credential.evidence), out);
  if (credential.evidence == Evidence::kPassword)
    append_sized(base::view(credential.password), out);
}

bool take_login(std::string_view& bytes, RemoteLogin& login) {
  uint64_t verified = 0, evidence = 0;
  std::string_view user, password;
  if (!take_sized(bytes, user) || !take_varint(bytes, login.user_id) ||
      !take_varint(bytes, verified) || verified > 1 || !take_varint(bytes, evidence) ||
      evidence > static_cast<uint64_t>(Evidence::kRescue)) {
    return false;
  }
  login.user = user;
  login.verified = verified == 1;
  login.credential.evidence = static_cast<Evidence>(evidence);
  if (login.credential.evidence != Evidence::kPassword) return true;
  if (!take_sized(bytes, password) || password.size() != sizeof(PasswordHash)) return false;
  std::ranges::copy(password, login.credential.password.begin());
  return true;
}

}  // namespace

std::string pack_description(const ClientDescription& description) {
  const CallReport::Wanted& wanted = description.wanted;
  const bool has_sizes = wanted.request_bytes >= 0 || wanted.reply_bytes >= 0;
  const bool has_login = description.login != RemoteLogin();
  std::string bytes;
  append_varint(bit_if(wanted.monitored, kIsMonitored) | bit_if(has_login, kHasLogin) |
                    bit_if(has_sizes, kHasSizes) | bit_if(description.no_touch, kNoTouch) |
                    bit_if(description.no_evict, kNoEvict) |
                    bit_if(description.databases != 0, kHasDatabases),
                bytes);
  append_varint(description.publisher, bytes);
  append_varint(static_cast<uint64_t>(wanted.slow_us) + 1, bytes);
  append_sized(description.address, bytes);
  append_sized(description.name, bytes);
  if (has_sizes) {
    append_varint(static_cast<uint64_t>(wanted.request_bytes) + 1, bytes);
    append_varint(static_cast<uint64_t>(wanted.reply_bytes) + 1, bytes);
  }
  if (has_login) append_login(description.login, bytes);
  if (description.databases != 0) append_varint(description.databases, bytes);
  for (const auto& [name, command] : description.command_names) {
    append_sized(name, bytes);
    append_sized(command, bytes);
  }
  return bytes;
}

bool unpack_description(std::string_view bytes, ClientDescription& description) {
  uint64_t bits = 0, slow = 0, request = 0, reply = 0, databases = 0;
  std::string_view address, name;
  if (!take_varint(bytes, bits) || !take_varint(bytes, description.publisher) ||
      !take_varint(bytes, slow) || !take_sized(bytes, address) || !take_sized(bytes, name)) {
    return false;
  }
  if ((bits & kHasSizes) && !(take_varint(bytes, request) && take_varint(bytes, reply)))
    return false;
  description.login = {};
  if ((bits & kHasLogin) && !take_login(bytes, description.login)) return false;
  if ((bits & kHasDatabases) &&
      (!take_varint(bytes, databases) || databases > storage::kMaxDatabases))
    return false;
  description.databases = static_cast<uint16_t>(databases);
  description.wanted = {static_cast<int64_t>(slow - 1), (bits & kIsMonitored) != 0,
                        static_cast<int64_t>(request - 1), static_cast<int64_t>(reply - 1)};
  description.no_touch = (bits & kNoTouch) != 0;
  description.no_evict = (bits & kNoEvict) != 0;
  description.address = address;
  description.name = name;
  description.command_names.clear();
  for (std::string_view said, command; !bytes.empty();) {
    if (!take_sized(bytes, said) || !take_sized(bytes, command)) return false;
    description.command_names.emplace(said, command);
  }
  // The address goes into lines of MONITOR.
  return address.find_first_of("\r\n") == std::string_view::npos;
}

void append_command(const PackedCommand& command, std::string& out) {
  const CommandSettings& settings = command.settings;
  const uint64_t bits =
      bit_if(settings.transaction, kIsTransaction) |
      bit_if(settings.protocol == resp::Protocol::kResp3, kUsesResp3) |
      bit_if(settings.rolls_back, kRollsBack) | bit_if(command.records_reply, kRecordsReply) |
      bit_if(command.keeps_database, kKeepsDatabase) | bit_if(command.counted, kWasCounted) |
      bit_if(command.serial != 0, kHasSerial) | bit_if(command.waited_us != 0, kHasWaited) |
      bit_if(!command.description.empty(), kHasDescription) |
      bit_if(!command.script.empty(), kHasScript) | bit_if(command.reports_keys, kReportsKeys) |
      bit_if(!command.attachment.empty(), kHasAttachment) |
      bit_if(command.after_lost_write, kAfterLostWrite) | bit_if(settings.own_quorum, kOwnQuorum) |
      bit_if(command.watch_returns_lsn, kWatchReturnsLsn) |
      bit_if(command.returns_last_ids, kReturnsLastIds);
  char head[4 * storage::kMaxVarintBytes];
  char* end = store_varint(head, bits);
  end = store_varint(end, settings.database);
  end = store_varint(end, settings.write_quorum);
  if (!(bits & kOptionalFields)) {
    end = store_varint(end, command.words.size());
    out.append(head, static_cast<size_t>(end - head));
    return base::append_long(out, command.words);
  }
  out.append(head, static_cast<size_t>(end - head));
  if (bits & kHasSerial) append_varint(command.serial, out);
  if (bits & kHasWaited) append_varint(command.waited_us, out);
  if (bits & kHasDescription) append_sized(command.description, out);
  if (bits & kHasScript) append_sized(command.script, out);
  if (bits & kHasAttachment) append_sized(command.attachment, out);
  append_sized(command.words, out);
}

bool take_command(std::string_view& bytes, PackedCommand& command) {
  return take_fields(bytes, command);
}

size_t count_commands(std::string_view bytes) {
  size_t count = 0;
  PackedCommand command;
  std::string_view key;
  for (base::LongLoop loop; !bytes.empty(); ++count) {
    if (!take_fields(bytes, command)) return 0;
    if (!command.description.empty()) {
      ClientDescription description;
      if (!unpack_description(command.description, description)) return 0;
    }
    size_t inside = 0;
    for (; !command.words.empty(); ++inside) {
      if (!skip_words(command.words, key, loop)) return 0;
    }
    if (!command.settings.transaction && inside != 1) return 0;
  }
  return count;
}

KeysAhead look_ahead(std::string_view bytes, std::span<std::string_view> keys) {
  constexpr size_t kLongestKey = 1024;  // to hash a longer one costs more than to wait for memory
  KeysAhead ahead;
  PackedCommand command;
  base::LongLoop loop;
  // Commands without a key count towards the limit, too.
  for (size_t seen = 0; seen < keys.size() && take_fields(bytes, command); ++ahead.commands) {
    if (ahead.commands == 0) ahead.database = command.settings.database;
    if (command.settings.database != ahead.database) break;
    std::string_view key;
    do {
      if (skip_words(command.words, key, loop) && !key.empty() && key.size() <= kLongestKey)
        keys[ahead.keys++] = key;
    } while (++seen < keys.size() && !command.words.empty());
  }
  return ahead;
}

// --- Words.

void append_words(resp::Arguments arguments, std::string& out) { append_arguments(arguments, out); }

void append_words(const std::vector<std::string>& arguments, std::string& out) {
  append_arguments(arguments, out);
}

std::string pack_words(const Words& commands) {
  std::string words;
  base::LongLoop loop;
  for (const std::vector<std::string>& arguments : commands) {
    append_arguments(arguments, words);
    loop.step();
  }
  return words;
}

bool take_words(std::string_view& words, std::vector<std::string_view>& arguments) {
  uint64_t count = 0;
  if (!take_varint(words, count) || count == 0 || count > words.size()) return false;
  arguments.resize(count);
  base::LongLoop loop;
  for (std::string_view& argument : arguments) {
    if (!take_sized(words, argument)) return false;
    loop.step();
  }
  return true;
}

Words unpack_words(std::string_view words) {
  Words commands;
  base::LongLoop loop;
  for (std::vector<std::string_view> arguments; take_words(words, arguments);) {
    std::vector<std::string>& copies = commands.emplace_back();
    copies.reserve(arguments.size());
    for (const std::string_view each : arguments) {
      copies.push_back(base::copy_of_long(each));
      loop.step_over(each.size());
    }
  }
  return commands;
}

}  // namespace kvorum::server::peer
