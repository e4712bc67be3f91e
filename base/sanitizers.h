// Which sanitizer this is compiled with. GCC and clang tell that in different ways.
#pragma once

#ifdef __has_feature
#define KVORUM_HAS_FEATURE(feature) __has_feature(feature)
#else
#define KVORUM_HAS_FEATURE(feature) 0
#endif

namespace kvorum::base {

#if defined(__SANITIZE_ADDRESS__) || KVORUM_HAS_FEATURE(address_sanitizer)
inline constexpr bool kAddressSanitizer = true;
#else
inline constexpr bool kAddressSanitizer = false;
#endif

#if defined(__SANITIZE_THREAD__) || KVORUM_HAS_FEATURE(thread_sanitizer)
inline constexpr bool kThreadSanitizer = true;
#else
inline constexpr bool kThreadSanitizer = false;
#endif

}  // namespace kvorum::base
