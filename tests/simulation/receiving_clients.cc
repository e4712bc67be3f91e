#include "tests/simulation/receiving_clients.h"

namespace kvorum::simulation {

void MessageSubscriber::begin() {
  subscription_ = deliveries_.history.subscribed(node_, world_.now_us());
}

void MessageSubscriber::arrived(const resp::Reply& reply) {
  if (reply.elements.size() != 3) return report("a subscriber gets what is no message");
  report(deliveries_.history.heard(subscription_, reply.elements[2].text));
}

std::vector<CommandWords> JobWorker::setup() {
  // A pop that less than a majority has may be undone, and its job taken again.
  std::vector<CommandWords> commands = {{"CLIENT", "QUORUM", "majority"},
                                        {"SELECT", Deliveries::kJobDatabase}};
  if (queue_ == Queue::kStream) {
    commands.push_back({"XGROUP", "CREATE", "stream", "workers", "0", "MKSTREAM"});
  }
  return commands;
}

void JobWorker::begin() {
  pop();
  if (world_.random.one_in(3)) pop();
}

void JobWorker::pop() {
  if (queue_ == Queue::kStream) {
    send({"XREADGROUP", "GROUP", "workers", "worker", "COUNT", "1", "BLOCK", "0", "NOACK",
          "STREAMS", "stream", ">"});
  } else {
    send(queue_ == Queue::kList ? CommandWords{"BLPOP", "list", "0"}
                                : CommandWords{"BZPOPMIN", "zset", "0"});
  }
  flush();
}

void JobWorker::arrived(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) {
    if (reply.text.starts_with("TIMEOUT"))
      return report("a worker keeps its connection, and may have lost its job");
    judge_error(reply.text);
    // While no job may be lost it stays: its second pop may have taken one.
    if (!deliveries_.calm) reconnect();
    return;
  }
  if (reply.elements.empty()) return report("a pop without a timeout is answered without a job");
  const resp::Reply* job = &reply;
  if (queue_ == Queue::kStream) {
    while (!job->elements.empty()) job = &job->elements.back();
  } else {
    job = &reply.elements.at(1);
  }
  report(deliveries_.history.taken(job->text));
  pop();
}

}  // namespace kvorum::simulation
