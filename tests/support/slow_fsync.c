/* An LD_PRELOAD library that simulates a slow disk: it sleeps SLOW_FSYNC_US microseconds before
   each sync call, or not at all if the variable is unset. The variable has no RUSTCHAT_ prefix,
   because `rustchat bench` removes such variables for its servers. The embedded store calls fsync
   and fdatasync; the other calls are covered in case that changes. A program that is linked
   statically, or makes raw system calls, is not slowed.

   Syncs also hang while the directory SLOW_FSYNC_HANG_DIR has a file named after the process ID. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

static struct timespec delay;
static char hang_file[4096];

__attribute__((constructor)) static void read_delay(void) {
    const char *text = getenv("SLOW_FSYNC_US");
    long long us = text ? atoll(text) : 0;
    delay.tv_sec = us / 1000000;
    delay.tv_nsec = us % 1000000 * 1000;
    const char *dir = getenv("SLOW_FSYNC_HANG_DIR");
    if (dir)
        snprintf(hang_file, sizeof hang_file, "%s/%d", dir, (int)getpid());
}

/* Preserves errno. */
static void wait_for_disk(void) {
    int before = errno;
    struct timespec left = delay;
    while (nanosleep(&left, &left) == -1 && errno == EINTR) {
    }
    while (hang_file[0] && access(hang_file, F_OK) == 0)
        usleep(20000);
    errno = before;
}

/* The real function. Looked up on every call, which is negligible next to the delay. */
#define REAL(type, name, ...) ((type(*)(__VA_ARGS__))dlsym(RTLD_NEXT, name))

int fsync(int fd) {
    wait_for_disk();
    return REAL(int, "fsync", int)(fd);
}

int fdatasync(int fd) {
    wait_for_disk();
    return REAL(int, "fdatasync", int)(fd);
}

int sync_file_range(int fd, off64_t from, off64_t bytes, unsigned int flags) {
    wait_for_disk();
    return REAL(int, "sync_file_range", int, off64_t, off64_t, unsigned int)(fd, from, bytes, flags);
}

int msync(void *from, size_t bytes, int flags) {
    if (flags & MS_SYNC)
        wait_for_disk();
    return REAL(int, "msync", void *, size_t, int)(from, bytes, flags);
}
