// Runs a loop with the widest vector instructions that are worth it on this processor. The first
// x86-64 processors lack AVX2, so the compiler does not use it unasked. Any thread.
#pragma once

namespace kvorum::base {

#ifdef __x86_64__
template <class Work>
[[gnu::target("avx2,popcnt"), gnu::flatten]] auto compiled_for_avx2(const Work& work) {
  return work();
}

[[gnu::target("avx")]] inline void clear_upper_halves() { __builtin_ia32_vzeroupper(); }
#endif

// Calls work(), compiled with and without AVX2. Only code that can be inlined gets AVX2.
template <class Work>
auto with_wide_vectors(const Work& work) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return compiled_for_avx2(work);
#endif
  return work();
}

// Call this after code that leaves data in the upper halves of the vector registers, as ISA-L's
// checksums do with AVX-512. Until they are cleared, each SSE instruction of the thread waits for
// its register's old value, which can make arithmetic three times as slow.
inline void end_wide_vectors() {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx")) clear_upper_halves();
#endif
}

}  // namespace kvorum::base
