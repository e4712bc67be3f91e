// Preloaded into a server: what it would send to syslog goes to standard error.
#include <cstdarg>
#include <cstdio>

namespace {

void print_entry(int priority, const char* format, va_list arguments) {
  char text[2048];
  std::vsnprintf(text, sizeof text, format, arguments);
  std::fprintf(stderr, "syslog %d %s\n", priority, text);
}

}  // namespace

extern "C" void openlog(const char* ident, int /*option*/, int facility) {
  std::fprintf(stderr, "openlog %s %d\n", ident, facility);
}

extern "C" void syslog(int priority, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  print_entry(priority, format, arguments);
  va_end(arguments);
}

// The same in a build with _FORTIFY_SOURCE.
void checked_syslog(int priority, int flag, const char* format, ...) asm("__syslog_chk");
void checked_syslog(int priority, int /*flag*/, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  print_entry(priority, format, arguments);
  va_end(arguments);
}
