// The options of [process] and [defrag].
#include <algorithm>
#include <string>

#include "base/text.h"
#include "server/engine/options/option_row.h"

namespace kvorum::server {
namespace {

absl::Status check_shutdown_words(const std::vector<std::string_view>& words) {
  constexpr std::string_view kKnown = "default, save, nosave, now, force, safe, failover";
  const auto is_known = [known = base::split(kKnown, ", ")](std::string_view word) {
    return std::ranges::count(known, word) != 0;
  };
  if (words.empty() || !std::ranges::all_of(words, is_known)) {
    return absl::InvalidArgumentError(
        base::concat("argument(s) must be one of the following: ", kKnown));
  }
  if (std::ranges::count(words, "save") != 0 && std::ranges::count(words, "nosave") != 0) {
    return absl::InvalidArgumentError("save and nosave exclude each other");
  }
  return absl::OkStatus();
}

absl::Status check_oom_scores(const std::vector<std::string_view>& words) {
  const auto is_score = [](std::string_view word) {
    const auto score = base::parse_integer<int>(word);
    return score.has_value() && *score >= -2000 && *score <= 2000;
  };
  if (words.size() == 3 && std::ranges::all_of(words, is_score)) return absl::OkStatus();
  return absl::InvalidArgumentError("argument must be three numbers from -2000 to 2000");
}

}  // namespace

std::vector<OptionRow> process_rows() {
  using enum OptionType;
  return {
      {{"process", "daemonize", "", kBoolean, false, false, 0, 1, "",
        "Run in the background, unless supervised. Set log-file, or there is no log."},
       &Options::daemonize},
      {{"process", "huge-pages", "", kBoolean, false, false, 0, 1, "",
        "Move data into huge pages in the background, if the system allows them."},
       &Options::huge_pages},
      {{"process", "pidfile", "", kString, false, false, 0, 0, "",
        "File for the process id; empty: none."},
       &Options::pidfile},
      {{"process", "supervised", "", kChoice, false, false, 0, 0, "no|systemd|upstart|auto",
        "Service manager to notify when the server is ready; auto detects it."},
       &Options::supervised},
      {{"process", "shutdown-on-sigterm", "", kString, true, false, 0, 0, "",
        "SHUTDOWN arguments used on SIGTERM; save, force and safe have an effect."},
       &Options::shutdown_on_sigterm},
      {{"process", "shutdown-on-sigint", "", kString, true, false, 0, 0, "",
        "SHUTDOWN arguments used on SIGINT."},
       &Options::shutdown_on_sigint},
      {{"process", "oom-score-adj", "", kChoice, true, false, 0, 0, "no|yes|relative|absolute",
        "Adjust the kernel's OOM score; yes and relative add to the inherited score."},
       &Options::oom_score_adj},
      {{"process", "oom-score-adj-values", "", kString, true, false, 0, 0, "",
        "Three OOM scores, as in Redis; only the first is used."},
       &Options::oom_score_adj_values},
  };
}

std::vector<OptionRow> defrag_rows() {
  using enum OptionType;
  return {
      {{"defrag", "activedefrag", "", kBoolean, true, false, 0, 1, "",
        "Move data out of nearly empty pages in the background, so that they can be freed."},
       &Options::active_defrag},
      {{"defrag", "active-defrag-ignore-bytes", "", kBytes, true, false, 0, option_limits::kNoLimit,
        "", "Less wasted memory than this is left alone."},
       &Options::active_defrag_ignore_bytes},
      {{"defrag", "active-defrag-threshold-lower", "", kInteger, true, false, 0, 1000, "",
        "Waste, in percent of the used memory, at which defragmenting begins."},
       &Options::active_defrag_threshold_lower},
      {{"defrag", "active-defrag-threshold-upper", "", kInteger, true, false, 0, 1000, "",
        "Waste, in percent of the used memory, at which defragmenting gets the most time."},
       &Options::active_defrag_threshold_upper},
      {{"defrag", "active-defrag-cycle-min", "", kInteger, true, false, 1, 99, "",
        "Percent of the time that defragmenting gets at the lower threshold."},
       &Options::active_defrag_cycle_min},
      {{"defrag", "active-defrag-cycle-max", "", kInteger, true, false, 1, 99, "",
        "Percent of the time at the upper threshold. Staying within memory-limit may take more."},
       &Options::active_defrag_cycle_max},
      {{"defrag", "active-defrag-cycle-us", "", kInteger, true, false, 0, 100'000, "",
        "Microseconds that defragmenting works before clients are served again."},
       &Options::active_defrag_cycle_us},
  };
}

absl::Status check_process_value(const Option& option, std::string_view text) {
  if (option.name.starts_with("shutdown-on-")) {
    return check_shutdown_words(base::split(base::lower(text), " "));
  }
  if (option.name == "oom-score-adj-values") return check_oom_scores(base::split(text, " "));
  return absl::OkStatus();
}

}  // namespace kvorum::server
