// OptionTable: finds options, and converts their values from and to text.
#include <algorithm>
#include <bit>
#include <charconv>
#include <concepts>
#include <format>
#include <utility>
#include <variant>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/text.h"
#include "replication/membership.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/edit_distance.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/options/option_row.h"
#include "server/engine/options/options.h"
#include "server/engine/options/version.h"

namespace kvorum::server {

namespace {

const OptionRow& row_of(const Option& option) {
  for (const OptionRow& row : option_rows()) {
    if (row.option.name == option.name) return row;
  }
  CHECK(false) << "no such option: " << option.name;
  return option_rows().front();
}

std::optional<int64_t> parse_octal(std::string_view text) {
  if (text.empty() || text.size() > 6) return std::nullopt;
  int64_t value = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '7') return std::nullopt;
    value = value * 8 + (digit - '0');
  }
  return value;
}

absl::Status parse_number(const Option& option, std::string_view text, int64_t& value) {
  const bool takes_percent = option.type == OptionType::kBytesOrPercent;
  if (takes_percent && text.ends_with('%')) {
    const auto percent = base::parse_integer<int64_t>(text.substr(0, text.size() - 1));
    if (percent && *percent >= 0) {
      value = -*percent;
      if (*percent <= 100) return absl::OkStatus();
      return absl::InvalidArgumentError("percentage argument must be less or equal to 100");
    }
  }
  const bool bytes = takes_percent || option.type == OptionType::kBytes;
  const auto parsed = bytes                               ? parse_bytes(text)
                      : option.type == OptionType::kOctal ? parse_octal(text)
                                                          : base::parse_integer<int64_t>(text);
  if (!parsed) {
    return absl::InvalidArgumentError(bytes ? "argument must be a memory value"
                                            : "argument couldn't be parsed into an integer");
  }
  value = *parsed;
  if (value < option.minimum || value > option.maximum) {
    return absl::InvalidArgumentError(base::concat("argument must be between ", option.minimum,
                                                   " and ", option.maximum, " inclusive"));
  }
  const auto sector = static_cast<uint64_t>(value);
  if (option.name == "sector-size" && sector != 0 &&
      (sector < 512 || !std::has_single_bit(sector))) {
    return absl::InvalidArgumentError("argument must be 0, or a power of two from 512 on");
  }
  return absl::OkStatus();
}

absl::Status check_choice(const Option& option, std::string_view text) {
  const auto choices = base::split(option.choices, "|");
  if (std::find(choices.begin(), choices.end(), text) != choices.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      base::concat("argument(s) must be one of the following: ",
                   absl::StrJoin(choices, ", ", absl::StreamFormatter())));
}

// Assigns `text` to a field of the right type.
struct Setter {
  const Option& option;
  std::string_view text;
  Options& values;

  absl::Status operator()(bool Options::*field) const {
    const std::string lower = base::lower(text);
    const bool yes = lower == "yes" || lower == "true";
    if (!yes && lower != "no" && lower != "false") {
      return absl::InvalidArgumentError("argument must be 'yes' or 'no'");
    }
    values.*field = yes;
    return absl::OkStatus();
  }
  template <std::integral Integer>
  absl::Status operator()(Integer Options::*field) const {
    int64_t number = 0;
    if (absl::Status status = parse_number(option, text, number); !status.ok()) return status;
    values.*field = static_cast<Integer>(number);
    return absl::OkStatus();
  }
  absl::Status operator()(double Options::*field) const {
    double number = 0;
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data(), end, number).ptr != end || !(number > 0 && number < 1))
      return absl::InvalidArgumentError("argument must be a number above 0 and below 1");
    values.*field = number;
    return absl::OkStatus();
  }
  absl::Status operator()(std::string Options::*field) const {
    if (option.type == OptionType::kChoice) {
      std::string choice(text);
      for (const std::string_view each : base::split(option.choices, "|")) {
        if (base::equal_ignoring_case(each, text)) choice = each;
      }
      absl::Status status = check_choice(option, choice);
      // A choice that need not be made has the empty default.
      if (!status.ok() && choice != Options().*field) return status;
      values.*field = std::move(choice);
      return absl::OkStatus();
    }
    if (option.type == OptionType::kEvents) {
      const auto flags = parse_keyspace_events(text);
      if (!flags) {
        return absl::InvalidArgumentError("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
      }
      values.*field = format_keyspace_events(*flags);
      return absl::OkStatus();
    }
    if (option.type == OptionType::kThreeNumbers && !version_number(text)) {
      return absl::InvalidArgumentError("argument must be three numbers up to 255, such as 7.4.0");
    }
    if (option.name == "availability-zone" &&
        text.find_first_of("\r\n") != std::string_view::npos) {
      return absl::InvalidArgumentError("argument must be one line");  // of INFO
    }
    if (option.type == OptionType::kQuorum && !replication::WriteQuorum::parse(base::lower(text))) {
      return absl::InvalidArgumentError(
          base::concat("argument must be majority, all or a number of ",
                       option.section == "region" ? "regions" : "nodes"));
    }
    values.*field = option.type == OptionType::kQuorum ? base::lower(text) : std::string(text);
    return absl::OkStatus();
  }
  absl::Status operator()(std::vector<std::string> Options::*field) const {
    const auto parts = base::split(text, " ,");
    (values.*field).assign(parts.begin(), parts.end());
    return absl::OkStatus();
  }
  absl::Status operator()(std::vector<int64_t> Options::*field) const {
    std::vector<int64_t> numbers;
    for (const std::string_view word : base::split(text, " ")) {
      absl::Status status = parse_number(option, word, numbers.emplace_back());
      if (!status.ok()) return status;
    }
    if (numbers.size() % 2 != 0) {
      return absl::InvalidArgumentError("argument must be pairs of seconds and changes");
    }
    values.*field = std::move(numbers);
    return absl::OkStatus();
  }
  absl::Status operator()(storage::FsyncPolicy Options::*field) const {
    // Redis' name for "never".
    const std::string wanted = base::equal_ignoring_case(text, "no") ? "never" : base::lower(text);
    if (absl::Status status = check_choice(option, wanted); !status.ok()) return status;
    const auto name = std::find(std::begin(kFsyncNames), std::end(kFsyncNames), wanted);
    values.*field = static_cast<storage::FsyncPolicy>(name - std::begin(kFsyncNames));
    return absl::OkStatus();
  }
};

struct Getter {
  const Option& option;
  const Options& values;

  std::string operator()(bool Options::*field) const { return values.*field ? "yes" : "no"; }
  std::string operator()(int64_t Options::*field) const {
    if (option.type == OptionType::kBytesOrPercent && values.*field < 0) {
      return base::concat(-(values.*field), "%");
    }
    if (option.type != OptionType::kOctal) return std::to_string(values.*field);
    return absl::StrFormat("%o", values.*field);
  }
  std::string operator()(uint64_t Options::*field) const { return std::to_string(values.*field); }
  std::string operator()(double Options::*field) const { return std::format("{}", values.*field); }
  std::string operator()(std::string Options::*field) const { return values.*field; }
  std::string operator()(std::vector<std::string> Options::*field) const {
    return absl::StrJoin(values.*field, " ");
  }
  std::string operator()(std::vector<int64_t> Options::*field) const {
    return absl::StrJoin(values.*field, " ");
  }
  std::string operator()(storage::FsyncPolicy Options::*field) const {
    return std::string(kFsyncNames[static_cast<size_t>(values.*field)]);
  }
};

}  // namespace

std::span<const Option> OptionTable::options() {
  static const auto* const kOptions = [] {
    auto* options = new std::vector<Option>();
    for (const OptionRow& row : option_rows()) options->push_back(row.option);
    return options;
  }();
  return *kOptions;
}

const Option* OptionTable::find(std::string_view name) {
  for (const Option& option : options()) {
    if (base::equal_ignoring_case(option.name, name)) return &option;
    if (!option.redis_name.empty() && base::equal_ignoring_case(option.redis_name, name)) {
      return &option;
    }
  }
  return nullptr;
}

const Option* OptionTable::find_key(std::string_view section, std::string_view key) {
  for (const Option& option : options()) {
    if (option.section == section && option.key() == key) return &option;
  }
  return nullptr;
}

std::string_view OptionTable::nearest(std::string_view name) {
  const auto all = options();
  const auto distance = [name](const Option& option) {
    return std::min(edit_distance(option.name, name), edit_distance(option.key(), name));
  };
  return std::min_element(
             all.begin(), all.end(),
             [&](const Option& a, const Option& b) { return distance(a) < distance(b); })
      ->name;
}

std::string OptionTable::get(const Option& option) const {
  return std::visit(Getter{option, values_}, row_of(option).field);
}

std::string OptionTable::default_value(const Option& option) {
  return std::visit(Getter{option, Options()}, row_of(option).field);
}

absl::Status OptionTable::set(const Option& option, std::string_view text) {
  if (absl::Status status = check_link_value(option, text); !status.ok()) return status;
  if (absl::Status status = check_migration_value(option, text); !status.ok()) return status;
  if (absl::Status status = check_archive_value(option, text); !status.ok()) return status;
  if (absl::Status status = check_process_value(option, text); !status.ok()) return status;
  return std::visit(Setter{option, text, values_}, row_of(option).field);
}

void OptionTable::set_own_default(const Option& option, std::string text) {
  own_defaults_[option.name] = std::move(text);
}

std::string OptionTable::own_default(const Option& option) const {
  const auto found = own_defaults_.find(option.name);
  return found == own_defaults_.end() ? default_value(option) : found->second;
}

bool OptionTable::is_default(const Option& option) const {
  return get(option) == own_default(option);
}

void OptionTable::set_origin(const Option& option, std::vector<std::string> origin) {
  origins_[option.name] = std::move(origin);
}

bool OptionTable::has_origin(const Option& option) const { return origins_.contains(option.name); }

bool OptionTable::belongs_in_file(const Option& option) const {
  // The cluster's value may be too large for this node, which would not start with it.
  if (option.name == "maxmemory" && exceeds_own_limit(values_, values_.maxmemory)) return false;
  const auto has_value = [&](const auto& values) {
    const auto found = values.find(option.name);
    return found != values.end() && found->second == get(option);
  };
  return !option.is_for_one_run() && !has_value(own_defaults_) && !has_value(from_directory_);
}

std::string OptionTable::origin(const Option& option, size_t element) const {
  const auto found = origins_.find(option.name);
  if (found == origins_.end() || found->second.empty()) return "the default";
  return found->second[std::min(element, found->second.size() - 1)];
}

}  // namespace kvorum::server
