// Both stores against one contract, and what only one of them has to do. rclone gets only local
// remotes.
#include "storage/archive/store.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <string>
#include <thread>

#include "base/text.h"
#include "storage/archive/directory_store.h"
#include "storage/archive/location.h"
#include "storage/archive/posix_program.h"
#include "storage/archive/rclone_messages.h"
#include "storage/archive/rclone_store.h"
#include "storage/disk/posix_file_system.h"
#include "storage/disk/whole_file.h"
#include "storage/restore/archive_restore.h"
#include "tests/support/archived_log.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using Listing = std::map<std::string, uint64_t>;
using testing::HasSubstr;
using testing::Not;

Listing listing_of(ArchiveStore& store, const std::string& folder,
                   ArchiveStore::Depth depth = ArchiveStore::Depth::kFolder) {
  Listing listing;
  const absl::Status status = store.list(
      folder, depth, [&](std::string_view name, uint64_t bytes) { listing.emplace(name, bytes); });
  EXPECT_TRUE(status.ok()) << status;
  return listing;
}

class RealFilesTest : public testing::Test {
 protected:
  RealFilesTest() : root_(testing::TempDir() + "kvorum-archive-XXXXXX") {
    EXPECT_NE(::mkdtemp(root_.data()), nullptr);
    EXPECT_TRUE(files_->create_directory(root_ + "/scratch").ok());
  }
  ~RealFilesTest() override { std::filesystem::remove_all(root_); }

  std::unique_ptr<ArchiveStore> remote(const std::string& text, RcloneOptions options = {}) {
    return make_rclone_store(*files_, *parse_archive_location(text), std::move(options));
  }
  // A shell script in place of rclone.
  RcloneOptions script(const std::string& text) {
    RcloneOptions options{.program = root_ + "/script"};
    EXPECT_TRUE(replace_file(*files_, options.program, "#!/bin/sh\n" + text).ok());
    std::filesystem::permissions(options.program, std::filesystem::perms::owner_all);
    return options;
  }

  const std::unique_ptr<FileSystem> files_ = make_posix_file_system();
  std::string root_;
};

class StoreTest : public RealFilesTest, public testing::WithParamInterface<bool> {
 protected:
  std::string fetched(const std::vector<std::string>& names) {
    const auto directory = store_->fetch("f", names, root_ + "/scratch", [](uint64_t) {});
    if (!directory.ok()) return directory.status().ToString();
    std::string text;
    for (const std::string& name : names) {
      text += read_whole_file(*files_, *directory + "/" + name).value_or("") + ";";
    }
    return text;
  }

  // No shell and no flag parser may see this.
  const std::string path_ = root_ + "/a b;$(c) --dry-run";
  const std::unique_ptr<ArchiveStore> store_ =
      GetParam() ? remote(":local:" + path_) : make_directory_store(*files_, path_, 1);
};
INSTANTIATE_TEST_SUITE_P(Both, StoreTest, testing::Bool(),
                         [](const auto& each) { return each.param ? "Rclone" : "Directory"; });

TEST_P(StoreTest, PutsListsFetchesAndRemoves) {
  EXPECT_TRUE(absl::IsNotFound(store_->list_folders().status()));
  EXPECT_EQ(listing_of(*store_, "f"), Listing());
  ASSERT_TRUE(store_->put("f", "a.kva", "one").ok());
  ASSERT_TRUE(replace_file(*files_, root_ + "/file", "second").ok());
  ASSERT_TRUE(store_->put_file("f", "b.kvs", root_ + "/file").ok());
  EXPECT_EQ(*store_->list_folders(), std::vector<std::string>{"f"});
  EXPECT_EQ(listing_of(*store_, "f"), (Listing{{"a.kva", 3}, {"b.kvs", 6}}));
  EXPECT_EQ(fetched({"b.kvs"}), "second;");
  EXPECT_EQ(fetched({"none.kva"}), ";");
  EXPECT_EQ(fetched({"a.kva", "gone.kva", "b.kvs"}), "one;;second;");
  ASSERT_TRUE(store_->remove("f", std::vector<std::string>{"a.kva", "gone.kva"}).ok());
  ASSERT_TRUE(store_->remove("f", {}).ok());
  EXPECT_EQ(listing_of(*store_, "f"), (Listing{{"b.kvs", 6}}));
}

TEST_P(StoreTest, ARepeatedPutLeavesAWholeObjectAndCompletesAShortOne) {
  ASSERT_TRUE(store_->put("f", "a.kva", "who").ok());
  ASSERT_TRUE(store_->put("f", "a.kva", "whole").ok());
  ASSERT_TRUE(store_->put("f", "a.kva", "other").ok());
  EXPECT_EQ(fetched({"a.kva"}), "whole;");
}

TEST_P(StoreTest, NothingIsDoneAfterCancel) {
  store_->cancel();
  EXPECT_TRUE(absl::IsCancelled(store_->put("f", "a.kva", "one")));
  EXPECT_TRUE(absl::IsCancelled(store_->list_folders().status()));
  EXPECT_FALSE(std::filesystem::exists(path_));
  store_->resume();
  EXPECT_TRUE(store_->put("f", "a.kva", "one").ok());
}

TEST_P(StoreTest, ListsAFolderOrATreeAndRemovesOnlyAnEmptyFolder) {
  ASSERT_TRUE(store_->put("f/log/hour-1", "a.kva", "one").ok());
  store_->remove_folder("f/log/hour-1");
  EXPECT_EQ(listing_of(*store_, "f/log"), (Listing{{"hour-1/", 0}}));
  EXPECT_EQ(listing_of(*store_, "f", ArchiveStore::Depth::kTree)["log/hour-1/a.kva"], 3u);
  ASSERT_TRUE(store_->remove("f/log/hour-1", std::vector<std::string>{"a.kva"}).ok());
  store_->remove_folder("f/log/hour-1");
  EXPECT_EQ(listing_of(*store_, "f/log"), Listing());
}

using RcloneTest = RealFilesTest;

TEST_F(RcloneTest, ARestoreFetchesManyObjectsWithOneProcess) {
  const auto directory = make_directory_store(*files_, root_ + "/archive", 1);
  ArchivedLog log(*files_, root_ + "/data", 1);
  log.write(40);
  log.put_snapshot(*directory, 1, 0);
  for (uint64_t lsn = 1; lsn < 40; ++lsn) log.put_log(*directory, lsn, lsn + 1);
  const auto store = remote(":local:" + root_ + "/archive",
                            script("echo $1 >> \"$0.calls\"; exec rclone \"$@\"\n"));
  base::Progress hidden(false);
  const auto report = restore_archive(*store, *files_, {}, root_ + "/new", {9}, hidden);
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_EQ(report->keys, 40u);
  EXPECT_EQ(*read_whole_file(*files_, root_ + "/script.calls"), "lsf\nlsf\nlsf\ncat\ncopy\n");
  EXPECT_THAT(*files_->list(root_ + "/new"),
              testing::ElementsAre("identity", "snapshot-0000000000000028.kvs"));
}

TEST_F(RcloneTest, CredentialsAreInNoArgumentAndNoError) {
  const std::string location = ":no_such_backend,secret_access_key=hunter2:bucket";
  const std::string real(remote(location)->put("f", "a.kva", "x").message());
  EXPECT_THAT(real, HasSubstr("does not know this kind of store"));
  EXPECT_THAT(real, Not(HasSubstr("hunter2")));
  const auto talkative = remote(location, script("echo \"$@\" > \"$0.words\"; env >&2; exit 1\n"));
  EXPECT_THAT(talkative->put("f", "a.kva", "x").ToString(), Not(HasSubstr("hunter2")));
  const std::string words = *read_whole_file(*files_, root_ + "/script.words");
  EXPECT_THAT(words, HasSubstr("copyto"));
  EXPECT_THAT(words, Not(HasSubstr("hunter2")));
}

TEST_F(RcloneTest, AWrongPasswordIsToldFromAnEmptyStore) {
  // "one" and "two", from `rclone obscure`.
  const std::string right = "dTf8I6wOZdTOlFT4aYCqjCKqZg", wrong = "LaOpq5K7fXGDBzy1HfXZ1JLc4A";
  const auto crypt = [&](const std::string& password, const std::string& path) {
    return remote(
        base::concat(":crypt,remote=':local:", root_, "/scratch',password=", password, ":", path));
  };
  EXPECT_EQ(crypt(wrong, "shop")->check_password(), absl::OkStatus());
  ASSERT_TRUE(crypt(right, "shop")->put("f", "a.kva", "x").ok());
  for (const std::string path : {"", "shop"}) {
    const absl::Status status = crypt(wrong, path)->check_password();
    EXPECT_THAT(status.ToString(), HasSubstr("the password of crypt seems wrong")) << path;
    EXPECT_THAT(status.ToString(), Not(HasSubstr(wrong)));
  }
  EXPECT_EQ(crypt(right, "other")->check_password(), absl::OkStatus());
  EXPECT_EQ(remote(":local:" + root_)->check_password(), absl::OkStatus());
}

TEST_F(RcloneTest, ADownloadThatEndsEarlyIsDamageOnlyIfItAlwaysEndsThere) {
  const std::string cut = "echo unexpected EOF >&2; exit 1\n";
  const auto fetch = [&](const std::string& text) {
    return remote(":local:" + root_,
                  script("[ $1 = backend ] && exec echo Encrypted drive; " + text))
        ->fetch("f", std::vector<std::string>{"a.kva"}, root_ + "/scratch", [](uint64_t) {})
        .status();
  };
  EXPECT_TRUE(fetch("mkdir \"$0.once\" || exit 0; " + cut).ok());
  EXPECT_TRUE(fetch("[ $2 = --offset=5 ] && exit; printf ${2#*=}; " + cut).ok());
  EXPECT_EQ(*read_whole_file(*files_, root_ + "/scratch/a.kva"), "01234");
  EXPECT_TRUE(absl::IsDataLoss(fetch("[ $2 = --offset=0 ] && echo same; " + cut)));
  EXPECT_THAT(fetch(cut).ToString(), HasSubstr("damaged, or the connection"));
}

TEST_F(RcloneTest, AStoreThatHangsIsGivenUp) {
  RcloneOptions options = script("exec sleep 1000\n");
  options.call_ms = 50;
  const auto store = remote(":local:" + root_, options);
  EXPECT_TRUE(absl::IsDeadlineExceeded(store->put("f", "a.kva", "x")));
}

TEST_F(RcloneTest, StatisticsThatStandStillAreNoProgress) {
  RcloneOptions options = script(R"(while :; do echo '{"stats":{"bytes":7}}' >&2; done)");
  options.call_ms = 50;
  EXPECT_THAT(remote(":local:" + root_, options)->put("f", "a.kva", "x").ToString(),
              HasSubstr("has made no progress"));
}

TEST_F(RcloneTest, ProgressExtendsTheTimeLimit) {
  // Reports progress for more than three seconds.
  RcloneOptions options = script(R"(end=$(($(date +%s) + 4)); n=0
      while [ $(date +%s) -lt $end ]; do n=$((n + 1)); echo '{"stats":{"bytes":'$n'}}' >&2; done)");
  options.call_ms = 2000;
  EXPECT_EQ(remote(":local:" + root_, options)->put("f", "a.kva", "x"), absl::OkStatus());
}

TEST_F(RcloneTest, ARetryingStoreWaitsForAnOutageButNotForAMistakeAndNotForEver) {
  for (const std::string code : {"403", "503"}) {
    RcloneOptions options = script("echo status code: " + code + " >&2; exit 1\n");
    options.retry_ms = 1000;
    const auto store = remote(":local:" + root_, options);
    std::string told;
    store->retry_reads([&](std::string_view line) { told += line; });
    EXPECT_THAT(store->list_folders().status().ToString(), HasSubstr("the store answers " + code));
    EXPECT_EQ(told.empty(), code == "403") << told;
  }
}

TEST(RcloneMessages, GiveTheStoresCodeAndNothingElse) {
  const auto reason = [](const char* text) {
    return read_rclone_failure(text, "key=MySecretWord").reason;
  };
  EXPECT_EQ(
      reason("copy: KMS.DisabledException: arn:key is off\n\tstatus code: 400, request id: 7"),
      "the store answers 400 KMS.DisabledException");
  EXPECT_EQ(reason("StatusCode: 400, RequestID: , HostID: , api error ExpiredToken: token FwoGZ"),
            "the credentials have expired: the store answers 400 ExpiredToken");
  EXPECT_EQ(reason("bad MySecretWord: JalrXUtnFEMI7MDENG: status code: 401"),
            "the store answers 401");
  EXPECT_EQ(reason("bad OtherSecretWord: no status"), "");
}

TEST_F(RcloneTest, CancelEndsTheCallInProgress) {
  const auto store = remote(
      ":local:" + root_,
      script(R"(trap 'echo > "$0.cleaned"; exit' TERM; echo > "$0.runs"; while :; do :; done)"));
  std::thread stopper([&] {
    while (!std::filesystem::exists(root_ + "/script.runs")) std::this_thread::yield();
    store->cancel();
  });
  EXPECT_TRUE(absl::IsCancelled(store->list_folders().status()));
  stopper.join();
  EXPECT_TRUE(std::filesystem::exists(root_ + "/script.cleaned"));
}

// Not under qemu-user: there the child has its own memory, and can only exit with 127.
bool spawn_reports_a_missing_program() {
  std::string name = "no-such-rclone";
  char* const arguments[] = {name.data(), nullptr};
  pid_t child = 0;
  if (::posix_spawnp(&child, name.c_str(), nullptr, nullptr, arguments, environ) != 0) return true;
  ::waitpid(child, nullptr, 0);
  return false;
}

TEST_F(RcloneTest, AMissingProgramIsNamed) {
  const auto store = remote("name:path", {.program = "no-such-rclone"});
  const std::string message(store->list("f", {}, [](std::string_view, uint64_t) {}).message());
  if (spawn_reports_a_missing_program()) {
    EXPECT_EQ(message, "name:path: cannot start no-such-rclone: No such file or directory");
  } else {
    EXPECT_THAT(message, HasSubstr("rclone lsf failed with exit code 127"));
  }
}

TEST(Program, InheritsNoDescriptorAndNoSignalState) {
  const int leaked = ::fcntl(STDERR_FILENO, F_DUPFD, 200);
  sigset_t blocked, before;
  ::sigfillset(&blocked);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  const auto handler = std::signal(SIGPIPE, SIG_IGN);
  std::string output;
  ProgramCall call;
  call.limit_ms = 60'000;
  call.output = [&output](std::string_view bytes) {
    output += bytes;
    return absl::OkStatus();
  };
  call.arguments = {"cat", "/proc/self/status", base::concat("/proc/self/fdinfo/", leaked)};
  const auto end = run_program(call, false);
  std::signal(SIGPIPE, handler);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::close(leaked);
  ASSERT_TRUE(end.ok()) << end.status();
  EXPECT_THAT(output, HasSubstr("SigBlk:\t0000000000000000"));
  EXPECT_THAT(output, testing::ContainsRegex("SigIgn:\t[0-9a-f]{12}0000"));
  EXPECT_EQ(end->exit_code, 1);
  EXPECT_THAT(end->errors, HasSubstr("fdinfo"));
}

TEST(DirectoryStore, APowerCutLeavesAnObjectWholeOrAbsentAndKeepsWhatWasConfirmed) {
  const std::string bytes(3000, 'x');
  for (int allowed = 0; allowed < 20; ++allowed) {
    SimulatedDisk disk;
    int calls = 0;
    disk.set_fault([&](DiskOperation, const std::string&) {
      return ++calls > allowed ? absl::InternalError("no power") : absl::OkStatus();
    });
    const bool confirmed = make_directory_store(disk, "a", 1)->put("f", "o.kva", bytes).ok();
    EXPECT_TRUE(confirmed || allowed < 19);
    disk.set_fault(nullptr);
    std::mt19937_64 random(allowed);
    disk.power_cut(random);
    if (confirmed || disk.exists("a/f/o.kva")) {
      EXPECT_EQ(disk.contents("a/f/o.kva"), bytes);
    }
  }
}

TEST(DirectoryStore, AFullDiskLeavesNoFile) {
  SimulatedDisk disk;
  disk.set_capacity(1000);
  const auto store = make_directory_store(disk, "a", 1);
  EXPECT_TRUE(absl::IsResourceExhausted(store->put("f", "o.kva", std::string(3000, 'x'))));
  EXPECT_EQ(listing_of(*store, "f"), Listing());
}

std::string kind_of_location(std::string_view text) {
  const auto location = parse_archive_location(text);
  if (!location.ok()) return "refused";
  return (location->remote ? "remote " : "directory ") + location->shown;
}

TEST(Location, TheRootOfARemoteEndsAtTheFirstColonOutsideQuotes) {
  const auto root = [](std::string_view text) {
    return root_of_remote(*parse_archive_location(text)).text;
  };
  EXPECT_EQ(root("secret:shop/a:b"), "secret:");
  EXPECT_EQ(root(":crypt,remote='s3:it''s:',password=a'b:shop"),
            ":crypt,remote='s3:it''s:',password=a'b:");
}

TEST(Location, IsADirectoryOrARemoteAndShowsNoCredential) {
  for (const std::string path : {"/var/a:b", "./a:b", "a/b:c", "a", "a,b", "/a,b=c:d"}) {
    EXPECT_EQ(kind_of_location(path), "directory " + path);
  }
  EXPECT_EQ(kind_of_location("s3:bucket/kv"), "remote s3:bucket/kv");
  EXPECT_EQ(kind_of_location(":local:/a"), "remote :local:/a");
  EXPECT_EQ(kind_of_location(":s3,secret_access_key=a/b:bucket"), "remote :s3,...");
  EXPECT_EQ(kind_of_location("mine,endpoint=http://h:1,key=x:bucket"), "remote mine,...");
  EXPECT_EQ(kind_of_location("sftp:user:password@host"), "remote sftp:...");
  for (const char* text :
       {"", "--config=x", "s3://key:secret@bucket", "a:b\nc", ":s3", "a,key=x"}) {
    EXPECT_EQ(kind_of_location(text), "refused") << text;
  }
}

}  // namespace
}  // namespace kvorum::storage
