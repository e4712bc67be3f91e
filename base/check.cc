#include "base/check.h"

#include <cstdlib>

#include "base/standard_error.h"

namespace kvorum::base {

CheckFailure::CheckFailure(const char* file, int line, const char* what) noexcept
    : message_(new std::ostringstream) {
  *message_ << file << ':' << line << ": CHECK failed: " << what << ' ';
}

CheckFailure::~CheckFailure() {
  write_standard_error(message_->str() + '\n');
  std::abort();
}

}  // namespace kvorum::base
