/* An LD_PRELOAD library that simulates a slow disk: it sleeps SLOW_FSYNC_US microseconds before
   each sync call, or not at all if the variable is unset. The variable has no RUSTCHAT_ prefix,
   because `rustchat bench` removes such variables for its servers. The embedded store calls fsync
   and fdatasync; the other calls are covered in case that changes. A program that is linked
   statically, or makes raw system calls, is not slowed.

   Syncs also hang while the directory SLOW_FSYNC_HANG_DIR has a file named after the process ID.
   With SLOW_FSYNC_HANG_WRITES, so do writes to files, as on a frozen file system. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static struct timespec delay;
static char hang_file[4096];
static int hangs_writes;

__attribute__((constructor)) static void read_delay(void) {
    const char *text = getenv("SLOW_FSYNC_US");
    long long us = text ? atoll(text) : 0;
    delay.tv_sec = us / 1000000;
    delay.tv_nsec = us % 1000000 * 1000;
    const char *dir = getenv("SLOW_FSYNC_HANG_DIR");
    if (dir)
        snprintf(hang_file, sizeof hang_file, "%s/%d", dir, (int)getpid());
    hangs_writes = getenv("SLOW_FSYNC_HANG_WRITES") != NULL;
}

static void hang(void) {
    while (hang_file[0] && access(hang_file, F_OK) == 0)
        usleep(20000);
}

/* Preserves errno. */
static void wait_for_disk(void) {
    int before = errno;
    struct timespec left = delay;
    while (nanosleep(&left, &left) == -1 && errno == EINTR) {
    }
    hang();
    errno = before;
}

/* Spares the standard streams, since a log is usually on another disk. */
static void wait_to_write(int fd) {
    struct stat file;
    if (hangs_writes && fd > STDERR_FILENO && fstat(fd, &file) == 0 && S_ISREG(file.st_mode))
        hang();
}

/* The real function, looked up once by each thread. */
#define REAL(type, name, ...)                          \
    ({                                                 \
        static __thread void *real;                    \
        if (!real)                                     \
            real = dlsym(RTLD_NEXT, name);             \
        (type(*)(__VA_ARGS__)) real;                   \
    })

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

ssize_t write(int fd, const void *from, size_t bytes) {
    wait_to_write(fd);
    return REAL(ssize_t, "write", int, const void *, size_t)(fd, from, bytes);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    wait_to_write(fd);
    return REAL(ssize_t, "writev", int, const struct iovec *, int)(fd, parts, count);
}

ssize_t pwrite64(int fd, const void *from, size_t bytes, off64_t at) {
    wait_to_write(fd);
    return REAL(ssize_t, "pwrite64", int, const void *, size_t, off64_t)(fd, from, bytes, at);
}
