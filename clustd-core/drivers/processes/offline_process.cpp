#include "drivers/processes/offline_process.h"

#include <array>
#include <bit>
#include <cerrno>
#include <cstddef>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace clustd::drivers {

bool forbidNetworkSockets()
{
    // The address family is the lower half of the first argument, which has 64 bits (seccomp(2)).
    constexpr __u32 kFamilyOffset
        = offsetof(seccomp_data, args) + (std::endian::native == std::endian::big ? 4 : 0);
    std::array<sock_filter, 7> instructions{{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 4, SYS_socket},
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, kFamilyOffset},
        {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, AF_UNIX},
        {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, AF_NETLINK},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EAFNOSUPPORT},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    }};
    const sock_fprog program{instructions.size(), instructions.data()};
    return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
        && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

} // namespace clustd::drivers
