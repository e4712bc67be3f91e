// kvorum-compare: compares a server with the one that follows it (docs/migrate/migrating.md).
#include <csignal>
#include <cstdio>
#include <string>
#include <vector>

#include "base/build.h"
#include "base/text.h"
#include "tools/compare/comparison.h"
#include "tools/compare/options.h"
#include "tools/compare/report.h"

namespace kvorum::compare {
namespace {

constexpr int kExitEqual = 0, kExitDifferent = 1, kExitFailed = 2, kExitUnsettled = 3;

int main_with(const std::vector<std::string>& words) {
  Report report;
  const absl::StatusOr<Options> options = parse_options(words);
  if (!options.ok()) {
    report.note(base::concat(options.status().message(), "; see kvorum-compare --help"));
    return kExitFailed;
  }
  if (options->help || options->version) {
    const std::string text = options->help ? std::string(kHelp)
                                           : base::concat("kvorum-compare ", base::built_release(),
                                                          " commit ", base::built_commit(), "\n");
    std::fputs(text.c_str(), stdout);
    return kExitEqual;
  }
  std::signal(SIGPIPE, SIG_IGN);  // a closed connection is reported, with the server's name
  absl::Status status = Comparison(*options, report).run();
  if (std::ferror(stdout) != 0) status.Update(absl::DataLossError("cannot write the findings"));
  if (!status.ok()) {
    report.note(base::view(status.message()));
    return kExitFailed;
  }
  if (report.different() > 0) return kExitDifferent;
  return report.unsettled() > 0 ? kExitUnsettled : kExitEqual;
}

}  // namespace
}  // namespace kvorum::compare

int main(int argc, char** argv) {
  return kvorum::compare::main_with(std::vector<std::string>(argv + 1, argv + argc));
}
