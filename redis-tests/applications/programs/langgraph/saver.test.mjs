// LangGraph's own validation suite for savers.
import { RedisSaver } from "@langchain/langgraph-checkpoint-redis";
import { validate } from "@langchain/langgraph-checkpoint-validation";
import { connectAndFlush, url } from "./server.mjs";

validate({
  // By this name the suite knows which optional features the saver has.
  checkpointerName: "@langchain/langgraph-checkpoint-redis",
  async createCheckpointer() {
    await (await connectAndFlush()).quit();
    return RedisSaver.fromUrl(url);
  },
  destroyCheckpointer: (saver) => saver.end(),
});
