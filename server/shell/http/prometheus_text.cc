#include "server/shell/http/prometheus_text.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/text.h"
#include "server/shell/http/readable_name.h"

namespace kvorum::server {

namespace {

// Bounds are powers of two of microseconds, as LatencyHistogram is exact there.
struct HistogramBounds {
  int first_bit, last_bit, step;
};
constexpr HistogramBounds kCommandBounds = {2, 22, 2};  // 4 µs to 4 s; few, as commands are many
constexpr HistogramBounds kDiskBounds = {6, 23, 1};     // 64 µs to 8 s

std::string metric_number(double value) {
  std::array<char, 400> digits{};  // enough for any double
  const auto end =
      std::to_chars(digits.data(), digits.data() + digits.size(), value, std::chars_format::fixed);
  return {digits.data(), end.ptr};
}

void write_family(std::string_view name, std::string_view help, std::string_view type,
                  std::string& out) {
  out += base::concat("# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
}

void write_series(std::string_view name, const MetricLabels& labels, double value,
                  std::string& out) {
  out += name;
  for (size_t i = 0; i < labels.size(); ++i) {
    out += base::concat(i == 0 ? "{" : ",", labels[i].first, "=\"");
    for (const char c : readable_name(labels[i].second)) {
      if (c == '\\' || c == '"') out += '\\';
      out += c;
    }
    out += '"';
  }
  out += base::concat(labels.empty() ? " " : "} ", metric_number(value), "\n");
}

void write_histogram(std::string_view name, const MetricLabels& labels, const Durations& durations,
                     HistogramBounds bounds, std::string& out) {
  const std::string bucket = base::concat(name, "_bucket");
  const auto total = static_cast<double>(durations.histogram.total());
  MetricLabels bounded = labels;
  std::string& bound = bounded.emplace_back("le", "").second;
  for (int bit = bounds.first_bit; bit <= bounds.last_bit; bit += bounds.step) {
    const int64_t bound_us = int64_t{1} << bit;
    bound = metric_number(static_cast<double>(bound_us) / 1e6);
    // Durations are rounded down to microseconds.
    const uint64_t count = durations.histogram.at_most(bound_us - 1);
    write_series(bucket, bounded, static_cast<double>(count), out);
  }
  bound = "+Inf";
  write_series(bucket, bounded, total, out);
  const double sum = static_cast<double>(durations.sum_us) / 1e6;
  write_series(base::concat(name, "_sum"), labels, sum, out);
  write_series(base::concat(name, "_count"), labels, total, out);
}

void write_command_metrics(const std::vector<CommandSample>& commands, std::string& out) {
  if (commands.empty()) return;
  const auto counter = [&](std::string_view name, std::string_view help,
                           uint64_t CommandSample::*count) {
    write_family(name, help, "counter", out);
    for (const CommandSample& command : commands) {
      write_series(name, {{"command", std::string(command.name)}},
                   static_cast<double>(command.*count), out);
    }
  };
  counter("kvorum_command_calls_total", "Calls of the command.", &CommandSample::calls);
  counter("kvorum_command_failures_total", "Calls that ended with an error.",
          &CommandSample::failed);
  counter("kvorum_command_refusals_total", "Calls that were refused and did not run.",
          &CommandSample::rejected);
  constexpr std::string_view kName = "kvorum_command_duration_seconds";
  write_family(kName, "How long the command ran, without its wait for the commit.", "histogram",
               out);
  for (const CommandSample& command : commands) {
    write_histogram(kName, {{"command", std::string(command.name)}}, command.durations,
                    kCommandBounds, out);
  }
}

}  // namespace

void write_prometheus_text(const Figure& figure, std::string& out) {
  write_family(figure.name, figure.help, figure.name.ends_with("_total") ? "counter" : "gauge",
               out);
  write_series(figure.name, figure.labels, figure.value, out);
}

void write_prometheus_text(const Sample& sample, std::string& out) {
  // The series of one name have to stand together.
  std::vector<const Figure*> figures;
  for (const Figure& figure : sample.figures) figures.push_back(&figure);
  std::stable_sort(figures.begin(), figures.end(),
                   [](const Figure* a, const Figure* b) { return a->name < b->name; });
  std::string_view family;
  for (const Figure* figure : figures) {
    if (std::exchange(family, figure->name) != figure->name) {
      write_prometheus_text(*figure, out);
    } else {
      write_series(figure->name, figure->labels, figure->value, out);
    }
  }
  const auto histogram = [&](std::string_view name, std::string_view help, const Durations& each) {
    write_family(name, help, "histogram", out);
    write_histogram(name, {}, each, kDiskBounds, out);
  };
  histogram("kvorum_commit_duration_seconds", "From a write's execution here to its commit.",
            sample.commits);
  histogram("kvorum_wal_fsync_duration_seconds", "How long a sync of the log took.", sample.fsyncs);
  write_command_metrics(sample.commands, out);
}

}  // namespace kvorum::server
