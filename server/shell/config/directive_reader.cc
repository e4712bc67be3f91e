#include "server/shell/config/directive_reader.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/edit_distance.h"
#include "server/engine/options/module_options.h"
#include "server/engine/options/without_meaning.h"
#include "server/shell/config/command_renames.h"
#include "server/shell/config/redis_directives.h"

namespace kvorum::server {

namespace {

constexpr size_t kMaxListElements = 1000;
constexpr size_t kMaxSaveRulesBytes = 1024;
constexpr size_t kMaxPathBytes = 4096;
constexpr size_t kMaxWarnings = 100;

// Redis allows a wider range for these. The nearest value here serves the same purpose.
constexpr std::string_view kClampedOptions[] = {"backlog-size",
                                                "commandlog-large-reply-max-len",
                                                "commandlog-large-request-max-len",
                                                "databases",
                                                "max-bulk-bytes",
                                                "maxclients",
                                                "slowlog-max-len",
                                                "tcp-backlog",
                                                "tcp-keepalive"};

std::string shortened(std::string_view text) {
  constexpr size_t kShownBytes = 64;
  return base::concat(text.substr(0, kShownBytes), text.size() > kShownBytes ? "..." : "");
}

// What follows may be a password: `requirepass=secret`, `masterauth:secret`.
std::string_view leading_name(std::string_view word) {
  return word.substr(0, word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_"));
}

// Empty if no name is near.
std::string_view similar_name(std::string_view name) {
  std::vector<std::string_view> names = {"include", "rename-command", "save"};
  for (const Option& option : OptionTable::options()) {
    names.push_back(option.name);
    if (!option.redis_name.empty()) names.push_back(option.redis_name);
  }
  const auto others = directives_without_meaning();
  names.insert(names.end(), others.begin(), others.end());
  const auto distance = [name](std::string_view each) { return edit_distance(each, name); };
  const std::string_view nearest = *std::ranges::min_element(names, {}, distance);
  return distance(nearest) <= std::clamp<size_t>(name.size() / 2, 1, 4) ? nearest : "";
}

absl::Status unknown_directive(const Directive& directive) {
  const std::string_view shown = leading_name(directive.name);
  const std::string name = shortened(base::concat(shown, shown == directive.name ? "" : "..."));
  const std::string_view meant = similar_name(shown);
  if (directive.is_flag) {
    return absl::InvalidArgumentError(base::concat(
        "unknown option --", name,
        meant.empty() ? "; --help lists them" : base::concat("; did you mean --", meant, "?")));
  }
  std::string hint = meant.empty() ? "" : base::concat("; did you mean '", meant, "'?");
  if (directive.name.starts_with('['))
    hint = "; a TOML file needs --config, or a name that ends with .toml";
  return absl::InvalidArgumentError(
      base::concat(directive.origin, ": unknown directive '", name, "'", hint));
}

absl::Status check_value_count(const Directive& directive, size_t wanted, bool secret = false) {
  const std::vector<std::string>& values = directive.values;
  if (values.size() == wanted) return absl::OkStatus();
  std::string reason =
      wanted == 1 ? "it takes one value" : base::concat("it takes ", wanted, " values");
  if (values.size() > wanted && !secret) {
    reason = base::concat("unexpected argument '", shortened(without_value(values[wanted])),
                          "': ", reason);
  }
  if (values.size() > wanted && values[wanted].starts_with('#')) {
    reason += "; a comment needs a line of its own";
  }
  return directive.error(reason);
}

// The words of a directive that takes several: they may also come as one value, `--save "60 1"`. As
// in Redis, such a value may have quotes of its own: no shell removes those of a Compose file.
std::vector<std::string> words_of_values(const Directive& directive,
                                         std::string_view separators = " \t") {
  std::vector<std::string> words;
  for (const std::string& value : directive.values) {
    for (const std::string& unquoted : split_words(value).value_or(std::vector{value})) {
      for (const std::string_view word : base::split(unquoted, separators))
        words.emplace_back(word);
    }
  }
  return words;
}

std::optional<std::string> clamped_value(const Option& option, std::string_view text) {
  if (std::ranges::count(kClampedOptions, option.name) == 0) return std::nullopt;
  const std::optional<int64_t> amount =
      option.type == OptionType::kBytes ? parse_bytes(text) : base::parse_integer<int64_t>(text);
  if (!amount || *amount <= 0) return std::nullopt;
  if (*amount >= option.minimum && *amount <= option.maximum) return std::nullopt;
  return std::to_string(std::clamp(*amount, option.minimum, option.maximum));
}

}  // namespace

absl::Status DirectiveReader::read_text(std::string_view text, const std::string& name) {
  bytes_read_ += text.size();
  open_files_.push_back(std::filesystem::path(name).lexically_normal().string());
  absl::Status status =
      for_each_directive(text, name, [this](const Directive& each) { return apply(each); });
  open_files_.pop_back();
  return status;
}

DirectiveReader::Method DirectiveReader::method_for(std::string_view name) {
  static constexpr std::pair<std::string_view, Method> kMethods[] = {
      {"appendfsync", &DirectiveReader::append_fsync},
      {"auto-aof-rewrite-min-size", &DirectiveReader::rewrite_size},
      {"auto-aof-rewrite-percentage", &DirectiveReader::rewrite_percentage},
      {"client-output-buffer-limit", &DirectiveReader::output_limit},
      {"cluster-enabled", &DirectiveReader::cluster_enabled},
      {"dir", &DirectiveReader::dir},
      {"include", &DirectiveReader::include},
      {"loadmodule", &DirectiveReader::load_module},
      {"rename-command", &DirectiveReader::rename},
      {"save", &DirectiveReader::save},
      {"user", &DirectiveReader::user},
  };
  for (const auto& [each, method] : kMethods) {
    if (each == name) return method;
  }
  return nullptr;
}

// `--pidfile $UNSET --requirepass=secret` must not take the password for the name of a file. A
// secret may be a flag's bare name: that flag's value would be one too many, and an error.
bool DirectiveReader::is_next_flag(std::string_view value, bool secret) {
  if (!value.starts_with("--")) return false;
  const size_t end = value.find_first_of("= \t");
  if (secret && end == std::string_view::npos) return false;
  const Directive flag = {.name = base::lower(value.substr(0, end).substr(2))};
  return flag.name == "config" || method_for(flag.name) != nullptr ||
         OptionTable::find(flag.name) != nullptr || !find_unsupported(flag).reason.empty() ||
         find_feature_of_option(flag.name) != nullptr ||
         std::ranges::count(directives_without_meaning(), flag.name) != 0;
}

absl::Status DirectiveReader::check_values(const Directive& directive, const Option* option) {
  const std::vector<std::string>& values = directive.values;
  if (values.empty() && !directive.is_flag) return directive.error("it needs a value");
  const bool secret = option != nullptr && option->secret;
  if (values.empty() ||
      (directive.is_flag && !directive.has_equals_sign && is_next_flag(values[0], secret))) {
    return absl::InvalidArgumentError(directive.origin + " needs a value");
  }
  for (const std::string& value : values) {
    // The system would cut a path or an address there.
    if (!secret && value.find('\0') != std::string::npos) {
      return directive.error("the value has a zero byte");
    }
  }
  return absl::OkStatus();
}

absl::Status DirectiveReader::apply(const Directive& directive) {
  if (const ModuleFeature* feature = find_feature_of_option(directive.name)) {
    saw_name_of_redis_ = true;
    if (absl::Status status = check_values(directive, nullptr); !status.ok()) return status;
    return apply_module_option(directive, *feature);
  }
  // Such as `masterauth=secret`, which no error may show.
  if (leading_name(directive.name) != directive.name) return unknown_directive(directive);
  const Method method = method_for(directive.name);
  const Option* option = OptionTable::find(directive.name);
  const bool known = method != nullptr || option != nullptr;
  const Unsupported unsupported = known ? Unsupported() : find_unsupported(directive);
  if (!unsupported.reason.empty() && !unsupported.is_off)
    return directive.error(unsupported.reason);
  if (!known && !unsupported.is_off &&
      std::ranges::count(directives_without_meaning(), directive.name) == 0) {
    return unknown_directive(directive);
  }
  if (absl::Status status = check_values(directive, option); !status.ok()) return status;
  saw_name_of_redis_ |= option == nullptr || option->name != directive.name ||
                        option->section == "process" || option->section == "tls" ||
                        option->section == "migration" || option->name == "aclfile" ||
                        was_ignored_by_releases(option->name) ||
                        (option->section == "import" && option->name != "import-dir");
  if (method != nullptr) return (this->*method)(directive);
  if (option != nullptr) return apply_option(directive, *option);
  if (!takes_several_values(directive.name)) {
    // The value too many may be the configuration file, or a part of masterauth's password.
    absl::Status status = check_value_count(directive, 1, /*secret=*/true);
    if (!status.ok()) return status;
  }
  note_without_meaning(shortened(directive.name));
  return absl::OkStatus();
}

absl::Status DirectiveReader::finish(bool as_redis) {
  options_.set_command_names(command_names_);
  finish_append_fsync();
  const Options& values = options_.values();
  const Option& bind = *OptionTable::find("bind");
  if (as_redis && !options_.has_origin(bind) && values.peers.empty() && values.cluster_id.empty()) {
    options_.set(bind, "* -::*").IgnoreError();  // a list takes any text
  }
  options_.set_data_dir_shared(last_dir_.has_value());
  if (last_dir_) {
    // Not created: an empty directory in place of a volume that is not mounted would look like data
    // that was lost.
    const absl::StatusOr<std::string> found = files_.find_directory(directory_);
    absl::Status status = set(*last_dir_, "data-dir", found.ok() ? *found : directory_);
    if (!found.ok()) {
      return last_dir_->error(
          base::concat("cannot use ", directory_, ": ", found.status().message()));
    }
    if (!status.ok()) return status;
    notes_.working_directory = *found;
  }
  if (sharding_ && !values.emulate_redis_cluster) {
    return sharding_->error(
        "kvorum cannot be a node of a Redis Cluster: its shards are made by SHARD CREATE; with "
        "emulate-redis-cluster yes it appears to clients as a whole cluster of one shard");
  }
  return absl::OkStatus();
}

// The configuration of Redis's own package loads all its modules, whether or not they are used.
absl::Status DirectiveReader::load_module(const Directive& directive) {
  const std::string_view path = directive.values[0];
  if (path.empty() && directive.values.size() == 1) return absl::OkStatus();
  const ModuleFeature* feature = find_feature_of_file(path);
  if (feature == nullptr) return directive.error("kvorum cannot load modules");
  if (!feature->is_built_in()) {
    warn_of_module(directive, *feature);
    return absl::OkStatus();
  }
  const std::vector<std::string> words =
      directive.is_flag ? words_of_values(directive) : directive.values;
  // Not all arguments have a value, so the known names are looked for at every place.
  bool has_others = false;
  for (size_t i = 1; i < words.size(); ++i) {
    const ModuleOption* option = find_module_option(words[i]);
    if (option == nullptr || option->use == ModuleOption::Use::kIgnored) {
      has_others = true;
      continue;
    }
    if (++i == words.size()) return directive.error(words.back() + " needs a value");
    const Directive argument = {.name = std::string(option->name),
                                .values = {words[i]},
                                .origin = directive.is_flag
                                              ? base::concat(directive.origin, " ", words[i - 1])
                                              : directive.origin,
                                .is_flag = directive.is_flag};
    if (absl::Status status = apply_module_option(argument, *feature); !status.ok()) return status;
  }
  if (has_others) warn_of_module(directive, *feature);
  return absl::OkStatus();
}

absl::Status DirectiveReader::apply_module_option(const Directive& directive,
                                                  const ModuleFeature& feature) {
  const ModuleOption* option = find_module_option(directive.name);
  if (option == nullptr || option->use == ModuleOption::Use::kIgnored) {
    warn_of_module(directive, feature);
    return absl::OkStatus();
  }
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  if (option->use == ModuleOption::Use::kFollowed)
    return set(directive, option->name, directive.values[0]);
  if (option->refuses(directive.values[0])) return directive.error(option->why_refused());
  return absl::OkStatus();
}

void DirectiveReader::warn_of_module(const Directive& directive, const ModuleFeature& feature) {
  if (notes_.warnings.size() >= kMaxWarnings) return;
  notes_.warnings.push_back(directive.about(base::concat(
      "ignored: kvorum has no ", feature.is_built_in() ? "options to tune " : "", feature.what)));
}

// --- Options.

absl::Status DirectiveReader::apply_option(const Directive& directive, const Option& option) {
  if (option.type == OptionType::kStringList) return apply_list(directive, option);
  if (option.type == OptionType::kRules || takes_several_values(option.name)) {
    std::string text;
    for (const std::string_view word : words_of_values(directive)) {
      text += base::concat(text.empty() ? "" : " ", word);
    }
    return set(directive, option.name, text);
  }
  if (absl::Status status = check_value_count(directive, 1, option.secret); !status.ok())
    return status;
  const std::string& value = directive.values[0];
  if (option.name == "data-dir") last_dir_.reset();
  if (option.name == "fsync") append_fsync_.reset();
  const std::optional<std::string> clamped = clamped_value(option, value);
  if (clamped && notes_.warnings.size() < kMaxWarnings) {
    notes_.warnings.push_back(
        directive.about(base::concat("beyond the range of this option, using ", *clamped)));
  }
  return set(directive, option.name, clamped.value_or(value));
}

// Several flags add up, and replace the list of the file. In a file a later `bind` replaces an
// earlier one, as in Redis, but `peers` and the addresses of regions add up.
absl::Status DirectiveReader::apply_list(const Directive& directive, const Option& option) {
  List& list = lists_[option.name];
  const bool adds =
      directive.is_flag ? list.from_flags : option.name == "peers" || option.section == "region";
  if (!adds) list = {.text = {}, .origins = {}, .from_flags = directive.is_flag};
  const std::vector<std::string> words = words_of_values(directive, " \t,");
  for (const std::string_view word : words) {
    if (word.starts_with('#')) return directive.error("a comment needs a line of its own");
    // `-requirepass=secret` would be an address that may be missing.
    if (option.name == "bind" && word.find('=') != std::string_view::npos) {
      return directive.error("an address cannot contain '='; a flag begins with two dashes");
    }
    if (list.origins.size() == kMaxListElements || word.size() > kMaxPathBytes) {
      return directive.error(base::concat("a list has at most ", kMaxListElements, " elements of ",
                                          kMaxPathBytes, " bytes"));
    }
    list.text += base::concat(word, " ");
    list.origins.push_back(directive.origin);
  }
  if (words.empty() && !list.origins.empty()) return absl::OkStatus();
  absl::Status status = set(directive, option.name, list.text);
  if (!list.origins.empty()) options_.set_origin(option, list.origins);
  return status;
}

absl::Status DirectiveReader::set(const Directive& directive, std::string_view option,
                                  std::string_view text) {
  const Option& row = *OptionTable::find(option);
  if (absl::Status status = options_.set(row, text); !status.ok()) {
    if (!was_ignored_by_releases(row.name)) return directive.error(base::view(status.message()));
    if (notes_.warnings.size() < kMaxWarnings) {
      notes_.warnings.push_back(directive.about(base::concat("ignored: ", status.message())));
    }
    return absl::OkStatus();
  }
  options_.set_origin(row, {directive.origin});
  return absl::OkStatus();
}

absl::Status DirectiveReader::set_all(const Directive& directive, const OptionValues& values) {
  for (const auto& [name, value] : values) {
    if (absl::Status status = set(directive, name, value); !status.ok()) return status;
  }
  return absl::OkStatus();
}

void DirectiveReader::note_without_meaning(std::string_view what) {
  std::vector<std::string>& all = notes_.without_meaning;
  if (all.size() < kMaxListElements && std::ranges::count(all, what) == 0) all.emplace_back(what);
}

// --- Directives that are no single option.

absl::Status DirectiveReader::include(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  const std::string& name = directive.values[0];
  if (name.empty()) return directive.error("it needs the name of a file");
  if (name.find_first_of("*?[") == std::string::npos) {
    return include_file(directive, path_below(directory_, name));
  }
  // A pattern counts as a file, as the search for it takes as long.
  const auto paths = ++files_read_ <= kMaxFiles
                         ? files_.match(directory_, name)
                         : absl::ResourceExhaustedError("there are too many includes");
  if (!paths.ok()) {
    return directive.error(base::concat("cannot read ", name, ": ", paths.status().message()));
  }
  for (const std::string& path : *paths) {
    if (absl::Status status = include_file(directive, path); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status DirectiveReader::include_file(const Directive& directive, const std::string& path) {
  if (std::ranges::count(open_files_, std::filesystem::path(path).lexically_normal().string()) !=
      0) {
    return directive.error(base::concat(path, " includes itself"));
  }
  if (open_files_.size() >= kMaxIncludeDepth) {
    return directive.error(
        base::concat("includes are nested more than ", kMaxIncludeDepth, " deep"));
  }
  if (++files_read_ > kMaxFiles) {
    return directive.error(base::concat("more than ", kMaxFiles, " files are included"));
  }
  const absl::StatusOr<std::string> text = files_.read(path);
  if (!text.ok()) {
    return directive.error(base::concat("cannot read ", path, ": ", text.status().message()));
  }
  if (bytes_read_ + text->size() > kMaxConfigBytes) {
    return directive.error(
        base::concat("the files are longer than ", kMaxConfigBytes >> 20, " MiB together"));
  }
  return read_text(*text, path);
}

// Redis changes its working directory at once: a later `dir` or `include` begins there.
absl::Status DirectiveReader::dir(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  if (directive.values[0].empty()) return directive.error("it needs the name of a directory");
  directory_ = path_below(directory_, directive.values[0]);
  if (directory_.size() > kMaxPathBytes) return directive.error("the path is too long");
  last_dir_ = directive;
  return absl::OkStatus();
}

// The rules of all lines and flags add up, and "" removes them. Each counts once: CONFIG REWRITE
// writes those of the flags into the file, and the next start has both.
absl::Status DirectiveReader::save(const Directive& directive) {
  constexpr std::string_view kForm = "it takes \"\", or pairs of seconds and changes";
  const std::vector<std::string> words = words_of_values(directive);
  if (words.size() % 2 != 0) return directive.error(kForm);
  if (words.empty()) {
    save_rules_.clear();
    save_pairs_.clear();
  }
  for (size_t i = 0; i < words.size(); i += 2) {
    const std::optional<int64_t> seconds = base::parse_integer<int64_t>(words[i]);
    const std::optional<int64_t> changes = base::parse_integer<int64_t>(words[i + 1]);
    if (!seconds || !changes) return directive.error(kForm);
    if (!save_pairs_.emplace(*seconds, *changes).second) continue;
    save_rules_ += base::concat(*seconds, " ", *changes, " ");
    if (save_rules_.size() > kMaxSaveRulesBytes) return directive.error("there are too many rules");
  }
  OptionValues values;
  if (!add_save_rules(save_rules_, values).ok()) return directive.error(kForm);
  return set_all(directive, values);
}

// client-output-buffer-limit class hard soft seconds [class ...]
absl::Status DirectiveReader::output_limit(const Directive& directive) {
  OptionValues values;
  std::vector<std::string_view> ignored;
  const std::vector<std::string> words = words_of_values(directive);
  if (!add_output_limits(std::vector<std::string_view>(words.begin(), words.end()), values, ignored)
           .ok()) {
    return directive.error(
        "it takes normal, replica or pubsub, then a hard limit, a soft limit and seconds");
  }
  for (const std::string_view what : ignored) note_without_meaning(what);
  return set_all(directive, values);
}

// A snapshot is to the log what a rewrite is to Redis's append-only file.
absl::Status DirectiveReader::rewrite_size(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  const std::optional<int64_t> bytes = parse_bytes(directive.values[0]);
  if (!bytes) return directive.error("argument must be a memory value");
  if (rewrites_off_) return absl::OkStatus();
  return set(directive, "snapshot-wal-size", std::to_string(std::max<int64_t>(*bytes, 1)));
}

absl::Status DirectiveReader::rewrite_percentage(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  const std::optional<uint32_t> percent = base::parse_integer<uint32_t>(directive.values[0]);
  if (!percent) return directive.error("argument couldn't be parsed into an integer");
  const bool was_off = std::exchange(rewrites_off_, *percent == 0);
  if (rewrites_off_) return set(directive, "snapshot-wal-size", "0");
  if (*percent != 100) note_without_meaning(directive.name);
  if (!was_off) return absl::OkStatus();
  return set(directive, "snapshot-wal-size", std::to_string(Options().snapshot_wal_size));
}

// Redis ignores `appendfsync` without `appendonly yes`, so the `everysec` of its stock file is
// nobody's choice. `appendonly` may still follow, so only `always`, which risks no write, is set
// now.
absl::Status DirectiveReader::append_fsync(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  const Option& option = *OptionTable::find("fsync");
  OptionTable scratch;
  if (absl::Status status = scratch.set(option, directive.values[0]); !status.ok())
    return directive.error(base::view(status.message()));
  const std::string policy = scratch.get(option);
  if (policy == "always") {
    append_fsync_.reset();
    return set(directive, option.name, policy);
  }
  append_fsync_ = directive;
  append_fsync_->values[0] = policy;
  return absl::OkStatus();
}

void DirectiveReader::finish_append_fsync() {
  const Option& option = *OptionTable::find("fsync");
  const bool set_by_option_dir = !options_.belongs_in_file(option);
  if (!append_fsync_ || set_by_option_dir) return;
  const std::string& policy = append_fsync_->values[0];
  if (options_.values().appendonly == "yes") {
    set(*append_fsync_, option.name, policy).IgnoreError();  // append_fsync() has checked it
  } else if (policy != options_.get(option)) {
    notes_.warnings.push_back(append_fsync_->about(
        base::concat("ignored without appendonly yes, as in Redis; if a power cut may lose "
                     "answered writes, replace it by fsync ",
                     policy)));
  }
}

// A node of a sharded cluster has a part of the keys. It must not claim to have all.
absl::Status DirectiveReader::cluster_enabled(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 1); !status.ok()) return status;
  const std::string value = base::lower(directive.values[0]);
  if (value != "yes" && value != "no") return directive.error("argument must be 'yes' or 'no'");
  sharding_ = value == "yes" ? std::optional(directive) : std::nullopt;
  return absl::OkStatus();
}

absl::Status DirectiveReader::rename(const Directive& directive) {
  if (absl::Status status = check_value_count(directive, 2, /*secret=*/true); !status.ok())
    return status;
  const absl::Status status =
      rename_command(directive.values[0], directive.values[1], command_names_);
  if (absl::IsUnimplemented(status)) {
    note_without_meaning(base::concat("rename-command ", base::lower(directive.values[0])));
  } else if (!status.ok()) {
    return directive.error(base::view(status.message()));
  }
  return absl::OkStatus();
}

absl::Status DirectiveReader::user(const Directive& directive) {
  // Its rules are checked when the node starts. `--user "bob on >secret"` has them in one value.
  // Quotes in it stay, as they may be part of a password.
  UserLine line{directive.values, directive.origin};
  if (directive.values.size() == 1) {
    const auto words = base::split(directive.values[0], " \t");
    line.words.assign(words.begin(), words.end());
  }
  if (line.words.empty()) return directive.error("it needs a name");
  options_.add_user_line(std::move(line));
  return absl::OkStatus();
}

}  // namespace kvorum::server
