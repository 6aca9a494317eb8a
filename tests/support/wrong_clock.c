/* An LD_PRELOAD library that shifts the real-time clock. The file $WRONG_CLOCK holds the seconds by
   which it is ahead; $WRONG_CLOCK.PID overrides that for one process. Other clocks, such as the
   monotonic one, are unchanged. */

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int read_file(const char *path, long long *ahead) {
    char text[32];
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return 0;
    ssize_t length = read(file, text, sizeof text - 1);
    close(file);
    text[length > 0 ? length : 0] = 0;
    *ahead = atoll(text);
    return 1;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    const char *name = getenv("WRONG_CLOCK");
    if (result == 0 && name && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
        char own[4096];
        long long ahead = 0;
        snprintf(own, sizeof own, "%s.%d", name, (int)getpid());
        if (read_file(own, &ahead) || read_file(name, &ahead))
            time->tv_sec += ahead;
    }
    return result;
}
