#include "server/migration/source/copy_loader.h"

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/script_numbers.h"
#include "server/engine/shown_text.h"
#include "server/engine/usable_databases.h"
#include "storage/keyspace/source_key.h"
#include "storage/rdb/rdb_reader.h"
#include "storage/regions/value_pieces.h"

namespace kvorum::server {

struct CopyLoader::Rest {
  std::vector<std::string> libraries, scripts;
  int database = 0;
  bool module_data = false;
  std::string server;
  std::string_view script_numbers;  // a constant
  std::vector<SkippedKey> skipped;
  storage::RdbIndexes indexes;
};

namespace {

using storage::ValueType;

constexpr size_t kSourcePartBytes = size_t{256} << 10;

class CopyEffects final : public PartMaker {
 public:
  CopyEffects(std::unique_ptr<storage::SequentialFile> file, uint64_t databases,
              std::string limit_text, bool skips, uint32_t version,
              std::shared_ptr<CopyLoader::Rest> rest)
      : file_(std::move(file)),
        input_(*file_),
        databases_(databases),
        limit_text_(std::move(limit_text)),
        skips_(skips),
        version_(version),
        rest_(std::move(rest)) {}

  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    if (reader_ == nullptr) {
      auto opened = storage::RdbReader::open(input_, "its copy");
      if (!opened.ok()) return opened.status();
      reader_ = *std::move(opened);
      reader_->keep_scripts();
    }
    std::string part;
    part.reserve(kSourcePartBytes + kSourcePartBytes / 8);
    absl::StatusOr<bool> more = true;
    while (part.size() < kSourcePartBytes && more.value_or(false)) {
      if (!effects_.has_value()) {
        more = next_key();
      } else if (!effects_->append_some(piece_bytes(), part)) {
        effects_.reset();
      }
    }
    if (!part.empty()) parts.push_back(std::move(part));
    return more;
  }

 private:
  size_t piece_bytes() const {
    constexpr size_t kLongPieceBytes = size_t{256} << 20;
    return type_row(key_.value.type).rows_stand_alone ? kSourcePartBytes : kLongPieceBytes;
  }

  // Why key_ cannot be taken. Empty: it can.
  std::string obstacle() const {
    if (key_.database >= databases_) return limit_text_;
    const storage::RdbValue& value = key_.value;
    if (const storage::TypeRow& row = type_row(value.type); row.first_version > version_) {
      return base::concat(row.plural, " need format version ", row.first_version,
                          ": see MEMBER UPGRADE");
    }
    if (value.unsupported.empty() || (skips_ && is_of_lacking_type(value))) return {};
    return base::concat(
        "it is ", shown_text(value.unsupported),
        is_of_lacking_type(value) ? "; source-skip-unsupported leaves such keys out" : "");
  }

  absl::StatusOr<bool> next_key() {
    // The size of an entry's block in a snapshot has 32 bits.
    constexpr uint64_t kLongestValue = uint64_t{3} << 30;
    absl::StatusOr<bool> more = reader_->next(kLongestValue, key_);
    if (!more.ok()) return more;
    if (!*more) return end();
    const storage::RdbValue& value = key_.value;
    if (const std::string why = obstacle(); !why.empty()) {
      return absl::FailedPreconditionError(base::concat("the key \"", shown_text(key_.name),
                                                        "\" of database ", key_.database,
                                                        " cannot be taken: ", why));
    }
    if (!value.unsupported.empty()) {
      if (skipped_.size() < SkippedKeys::kMostListed) {
        skipped_.push_back(
            {static_cast<int>(key_.database), key_.name, "it is " + shown_text(value.unsupported)});
      }
      return true;
    }
    const ValueType type = value.type;
    if (type != ValueType::kString && value.bytes.empty()) return true;  // Redis skips it, too
    effects_.emplace(storage::Effect{.database = static_cast<int>(key_.database),
                                     .type = type,
                                     .raw = value.has_outgrown_packing(),
                                     .key = key_.name,
                                     .value = value.bytes,
                                     .expiry_ms = key_.expiry_ms});
    return true;
  }

  absl::StatusOr<bool> end() {
    const storage::RdbFacts& facts = reader_->facts();
    if (facts.old_functions > 0) {
      return absl::FailedPreconditionError("it has functions of a release candidate of Redis 7.0");
    }
    if (facts.stream_database >= databases_) {
      return absl::FailedPreconditionError(
          base::concat("it writes database ", facts.stream_database, ", and ", limit_text_));
    }
    *rest_ = {reader_->libraries(),   reader_->scripts(), static_cast<int>(facts.stream_database),
              facts.module_parts > 0, facts.server,       script_numbers_of(facts),
              std::move(skipped_),    reader_->indexes()};
    return false;
  }

  const std::unique_ptr<storage::SequentialFile> file_;
  storage::RdbInput input_;
  const uint64_t databases_;
  const std::string limit_text_;
  const bool skips_;        // source-skip-unsupported
  const uint32_t version_;  // of the cluster's format
  std::vector<SkippedKey> skipped_;
  const std::shared_ptr<CopyLoader::Rest> rest_;
  std::unique_ptr<storage::RdbReader> reader_;
  storage::RdbKey key_;
  std::optional<storage::ValuePieces> effects_;  // of key_
};

}  // namespace

CopyLoader::CopyLoader(TaskContext& task, const std::string& path)
    : task_(task),
      rest_(std::make_shared<Rest>()),
      parts_(
          task.host,
          [&files = task.host.file_system(), path, rest = rest_, databases = usable_databases(task),
           limit_text = database_limit_text(task), skips = task.options.source_skip_unsupported,
           version = task.cluster.status.version]() -> absl::StatusOr<std::unique_ptr<PartMaker>> {
            auto opened = files.open(path, storage::OpenMode::kRead);
            if (!opened.ok()) return opened.status();
            auto file = storage::SequentialFile::open(*std::move(opened));
            if (!file.ok()) return file.status();
            return std::make_unique<CopyEffects>(*std::move(file), databases, limit_text, skips,
                                                 version, rest);
          }) {}

bool CopyLoader::load_some() {
  const std::optional<std::string> part = parts_.next();
  if (!part.has_value()) return false;
  constexpr size_t kTogether = storage::Keyspace::kMaxPrefetched;
  std::array<storage::Effect, kTogether> effects;
  std::array<std::string_view, kTogether> keys;
  for (std::string_view rest = *part; !rest.empty();) {
    size_t count = 0;
    for (; count < kTogether && !rest.empty(); ++count) {
      CHECK(storage::decode_effect(rest, effects[count]));
      keys[count] = effects[count].key;
    }
    task_.keyspace().prefetch(effects[0].database, {keys.data(), count});
    for (size_t i = 0; i < count; ++i) task_.changes.apply_here(effects[i]);
  }
  return true;
}

// One that does not compile stops the move only when a command names it.
bool CopyLoader::load_script(SourceSession& session) {
  if (rest_->scripts.empty()) return false;
  const std::array<std::string_view, 3> load = {"SCRIPT", "LOAD", rest_->scripts.back()};
  if (session.run(load).empty() && task_.log.record_open()) session.seal();
  rest_->scripts.pop_back();
  return true;
}

std::string CopyLoader::finish(SourceSession& session) {
  if (rest_->module_data) {
    task_.host.log(LogLevel::kWarning,
                   "the source's copy has data of modules outside its keys and search indexes, "
                   "which is left out");
  }
  task_.changes.apply_here({.database = storage::kSystemDatabase,
                            .key = storage::kSourceServerKey,
                            .value = rest_->server});
  task_.changes.set_system_key(kScriptNumbers, rest_->script_numbers);
  for (const std::string& code : rest_->libraries) {
    const std::array<std::string_view, 4> load = {"FUNCTION", "LOAD", "REPLACE", code};
    const std::string error = session.run(load);
    if (error.empty()) continue;
    return base::concat("the library \"", shown_text(code.substr(0, code.find('\n'))),
                        "\": ", error);
  }
  return {};
}

bool CopyLoader::has_module_data() const {
  return rest_->module_data || rest_->indexes.state != storage::RdbIndexes::State::kAbsent ||
         !rest_->indexes.dictionaries.empty() || rest_->indexes.has_unreadable_dictionaries;
}

const storage::RdbIndexes& CopyLoader::indexes() const { return rest_->indexes; }

const std::string& CopyLoader::server() const { return rest_->server; }

const std::vector<SkippedKey>& CopyLoader::skipped_keys() const { return rest_->skipped; }

int CopyLoader::database() const { return rest_->database; }

}  // namespace kvorum::server
