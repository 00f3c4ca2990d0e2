/*
 * A preloaded library that stops a server at a chosen file operation, so that the power can be cut exactly there.
 * It changes no call. tripwire.py arms it through the file TRIP_FILE, for the paths under TRIP_ROOT.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* tripwire.py has the same constants and layout. */
enum state { IDLE, ARMED, COUNTING, TRIPPED };
enum action { PASS, BEFORE, AFTER, STALL };
static struct {
  atomic_int state, skip;
  int action;
  char pattern[244], call[768];
} *wire;

static const char *root;

__attribute__((constructor)) static void map_wire(void) {
  root = getenv("TRIP_ROOT");
  int fd = open(getenv("TRIP_FILE"), O_RDWR);
  wire = mmap(NULL, sizeof *wire, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (wire == MAP_FAILED) {
    perror("error: cannot map TRIP_FILE");
    _exit(1);
  }
  close(fd);
}

/* Returns what to do at a call, which names its file by a path or else by a descriptor. */
static enum action action_at(const char *name, const char *path, int fd) {
  if (!wire || wire->state == IDLE || wire->state == TRIPPED) return PASS;
  char target[PATH_MAX] = "", call[sizeof wire->call];
  if (!path) {
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, target, sizeof target - 1) < 0) return PASS;
    path = target;
  }
  if (strncmp(path, root, strlen(root)) != 0) return PASS;
  snprintf(call, sizeof call, "%s .%.700s", name, path + strlen(root));

  /* Writes and the log's syncs would outnumber all other calls. So a write counts only if it is the commit record's,
     and a sync of the log only if the pattern asks for it. */
  if (strcmp(name, "write") == 0 && fnmatch("*/committed*", call, 0) != 0) return PASS;
  int is_log_sync = fnmatch("fdatasync *log_inprogress*", call, 0) == 0;
  if (is_log_sync && strncmp(wire->pattern, "fdatasync", 9) != 0) return PASS;
  int armed = ARMED;
  if (fnmatch(wire->pattern, call, FNM_EXTMATCH) == 0) atomic_compare_exchange_strong(&wire->state, &armed, COUNTING);
  if (wire->state != COUNTING || wire->skip-- != 0) return PASS;
  strcpy(wire->call, call);
  return wire->action;
}

/* Blocks this thread until the process is killed. Only a stall lets the other threads continue. */
static void trip(void) {
  wire->state = TRIPPED;
  if (wire->action != STALL) raise(SIGSTOP);
  for (;;) pause();
}

#define WRAP(type, name, parameters, arguments, path, fd) \
  type name parameters {                                  \
    static type(*real) parameters;                        \
    if (!real) real = dlsym(RTLD_NEXT, #name);            \
    enum action action = action_at(#name, path, fd);      \
    if (action == BEFORE || action == STALL) trip();      \
    type result = real arguments;                         \
    if (action == AFTER) trip();                          \
    return result;                                        \
  }

WRAP(ssize_t, write, (int fd, const void *bytes, size_t count), (fd, bytes, count), NULL, fd)
WRAP(int, fsync, (int fd), (fd), NULL, fd)
WRAP(int, fdatasync, (int fd), (fd), NULL, fd)
WRAP(int, ftruncate, (int fd, off_t size), (fd, size), NULL, fd)
WRAP(int, ftruncate64, (int fd, off64_t size), (fd, size), NULL, fd)
WRAP(int, rename, (const char *from, const char *to), (from, to), from, -1)
WRAP(int, link, (const char *from, const char *to), (from, to), to, -1)
WRAP(int, unlink, (const char *path), (path), path, -1)
WRAP(int, rmdir, (const char *path), (path), path, -1)
WRAP(int, mkdir, (const char *path, mode_t mode), (path, mode), path, -1)
