// The files share one server. A test may have to wait for several elections.
export default {
  test: { globals: true, fileParallelism: false, testTimeout: 60_000, hookTimeout: 60_000 },
};
