#include "tools/compare/options.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

#include "tools/client/server_flags.h"

namespace kvorum::compare {

const std::string_view kHelp =
    R"(usage: kvorum-compare [OPTION]... SOURCE COPY
       kvorum-compare --help | --version

Compares a server with the one that follows it, while writes go on. Both are HOST:PORT. SOURCE is
a Redis or Valkey, and COPY any node of the kvorum that follows it. Or COPY is a Redis or Valkey,
and SOURCE the node of kvorum that it follows.

It compares the keys of all databases, their types, values and expiries, the expiries of hash
fields, the groups, consumers and pending entries of streams, and the functions. It only reads,
and reads large values in small pages.

It prints one line for each key that is "different": the key did not change at the source while the
copy caught up and was read again. A key is "unsettled" if it kept changing, and was never seen
equal. Progress goes to standard error: a bar on a terminal, otherwise a line every five seconds.

--match  PATTERN: only these keys, as for SCAN.

--patience  SECONDS for which a key that keeps changing is read again. Default: 10.

--timeout  SECONDS for which a server may be silent or busy, or the copy may stand still behind
         its source. Default: 30.

The following options are for the source. Each exists for the copy too, as --copy-user and so on.

--source-user  NAME to log in with.

--source-password-file  FILE whose first line is the password. Without it, the password is taken
         from KVORUM_SOURCE_PASSWORD (for the copy, KVORUM_COPY_PASSWORD).

--source-tls  connects with TLS. Each of the next options turns that on too.

--source-cacert  FILE of the authorities to trust, in place of the system's.

--source-cert  FILE with the client's certificate, and its key unless --source-key FILE is given.

--source-tls-name  NAME that the server's certificate has, if that is not its HOST.

exit status: 0 equal, 1 something is different, 2 wrong usage, or the comparison has failed,
3 nothing is different, but some keys are unsettled
)";

absl::StatusOr<Options> parse_options(const std::vector<std::string>& words) {
  constexpr int kYearS = 365 * 24 * 3600;
  Options options;
  options.source.role = "source";
  options.copy.role = "copy";
  int64_t patience_s = options.patience.count(), timeout_s = options.timeout.count();
  CLI::App app;
  app.allow_extras();
  app.set_help_flag();
  app.add_flag("-h,--help", options.help);
  app.add_flag("--version", options.version);
  app.add_option("--match", options.pattern);
  app.add_option("--patience", patience_s)->check(CLI::Range(0, kYearS));
  app.add_option("--timeout", timeout_s)->check(CLI::Range(1, kYearS));
  client::add_server_flags(app, options.source);
  client::add_server_flags(app, options.copy);
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // it takes the last first
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  const std::vector<std::string> addresses = app.remaining();
  for (const std::string& word : addresses) {
    if (!word.starts_with('-')) continue;
    return absl::InvalidArgumentError("unknown option '" + word.substr(0, word.find('=')) + "'");
  }
  // With addresses, success would say that the two are equal.
  if (options.help || options.version) {
    if (addresses.empty()) return options;
    return absl::InvalidArgumentError("--help and --version take no address");
  }
  if (addresses.size() != 2) return absl::InvalidArgumentError("it needs a SOURCE and a COPY");
  options.source.address = addresses[0];
  options.copy.address = addresses[1];
  options.patience = std::chrono::seconds(patience_s);
  options.timeout = std::chrono::seconds(timeout_s);
  absl::Status status = client::complete_server(options.source);
  status.Update(client::complete_server(options.copy));
  if (!status.ok()) return status;
  return options;
}

}  // namespace kvorum::compare
