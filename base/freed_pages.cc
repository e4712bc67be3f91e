#include "base/freed_pages.h"

namespace kvorum::base {
namespace {

void (*page_release)() = nullptr;

}  // namespace

void set_page_release(void (*release)()) { page_release = release; }

void release_freed_pages() {
  if (page_release != nullptr) page_release();
}

}  // namespace kvorum::base
