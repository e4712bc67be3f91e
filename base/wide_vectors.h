// Runs a loop with the widest vector instructions that are worth it on this processor. The first
// x86-64 processors lack AVX2, so the compiler does not use it unasked. Any thread.
#pragma once

namespace kvorum::base {

#ifdef __x86_64__
template <class Work>
[[gnu::target("avx2,popcnt"), gnu::flatten]] auto compiled_for_avx2(const Work& work) {
  return work();
}
#endif

// Calls work(), compiled with and without AVX2. Only code that can be inlined gets AVX2.
template <class Work>
auto with_wide_vectors(const Work& work) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return compiled_for_avx2(work);
#endif
  return work();
}

}  // namespace kvorum::base
