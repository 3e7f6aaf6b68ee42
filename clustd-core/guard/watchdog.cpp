#include "guard/watchdog.h"

#include "guard/guard_log.h"
#include "guard/process_scan.h"

#include <array>
#include <cstdio>
#include <cstring>

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

/// What sysfs says of @p device in its file @p name
/// (Documentation/ABI/testing/sysfs-class-watchdog). /dev/watchdog has none of its own: it is the
/// old name of watchdog0.
/// @return the first character; NUL: nothing is known
char attributeOf(const std::string &sysfs, dev_t device, const char *name)
{
    const dev_t oldName = makedev(10, 130); // WATCHDOG_MINOR of linux/miscdevice.h
    std::array<char, 160> path{};
    if (device == oldName)
        std::snprintf(
            path.data(), path.size(), "%s/class/watchdog/watchdog0/%s", sysfs.c_str(), name);
    else
        std::snprintf(path.data(), path.size(), "%s/dev/char/%u:%u/%s", sysfs.c_str(),
            major(device), minor(device), name);
    std::array<char, 8> text{};
    return readWhole(path.data(), text) > 0 ? text[0] : '\0';
}

} // namespace

std::string watchdogTrouble(const WatchdogOptions &options)
{
    const std::string &device = options.device;
    struct stat file
    {
    };
    if (device.empty())
        return {};
    if (access(device.c_str(), W_OK) != 0 || stat(device.c_str(), &file) != 0) {
        const int error = errno;
        const std::string name = device.substr(device.rfind('/') + 1);
        const std::string known
            = options.sysfs + "/class/watchdog/" + (name == "watchdog" ? "watchdog0" : name);
        const bool isHidden = error != ENOENT || access(known.c_str(), F_OK) == 0;
        return "watchdog " + device + ": " + std::strerror(error)
            + (isHidden ? "; run clustd as root, in a unit with PrivateDevices=no and DeviceAllow="
                        + device + " rw ('systemctl edit clustd')"
                        : "; without a hardware watchdog, run 'modprobe softdog' or use watchdog: "
                          "none");
    }
    if (S_ISCHR(file.st_mode) && attributeOf(options.sysfs, file.st_rdev, "state") == 'a'
        && attributeOf(options.sysfs, file.st_rdev, "nowayout") != '1')
        return "watchdog " + device
            + " is in use by another program, such as systemd (RuntimeWatchdogSec=): use another "
              "device, or watchdog: none";
    return {};
}

Watchdog::~Watchdog()
{
    release();
    forget();
}

bool Watchdog::open()
{
    if (!isWanted())
        return true;
    m_nextFeed = kNever;
    if (m_device >= 0)
        return m_isUsable;
    m_device = ::open(m_options.device.c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK);
    if (m_device < 0) {
        logLine(LogLevel::Warning, "cannot open watchdog %s: %s -> no service starts",
            m_options.device.c_str(), std::strerror(errno));
        return false;
    }
    struct stat file
    {
    };
    const bool isDevice = fstat(m_device, &file) == 0 && S_ISCHR(file.st_mode);
    const auto wanted = static_cast<int>(
        std::chrono::duration_cast<std::chrono::seconds>(m_options.timeout).count());
    int timeout = wanted;
    const bool isSet = ioctl(m_device, WDIOC_SETTIMEOUT, &timeout) == 0 && timeout == wanted;
    m_canStop = !isDevice || attributeOf(m_options.sysfs, file.st_rdev, "nowayout") != '1';
    m_isUsable = isSet || !isDevice;
    if (!m_isUsable) {
        logLine(LogLevel::Warning,
            "watchdog %s rejects a timeout of %d s -> no service starts; use another device, a "
            "longer failover_within, or watchdog: none",
            m_options.device.c_str(), wanted);
        release();
        return false;
    }
    if (!isDevice)
        logLine(LogLevel::Warning, "watchdog %s is not a device: nothing will reset this machine",
            m_options.device.c_str());
    else if (!m_canStop)
        logLine(LogLevel::Info,
            "watchdog %s cannot be stopped (nowayout) -> it stays armed, and resets this machine "
            "when clustd exits",
            m_options.device.c_str());
    return true;
}

void Watchdog::takeOver()
{
    struct stat file
    {
    };
    if (isWanted() && stat(m_options.device.c_str(), &file) == 0 && S_ISCHR(file.st_mode)
        && attributeOf(m_options.sysfs, file.st_rdev, "state") == 'a' // "active"
        && open())
        release();
}

void Watchdog::feed(Instant deadline, Instant now)
{
    m_nextFeed = kNever;
    if (m_device < 0 || (deadline != kNever && now + m_options.timeout > deadline))
        return;
    if (write(m_device, "\n", 1) != 1 && errno != EAGAIN)
        logLine(LogLevel::Warning, "watchdog %s: %s -> it may reset this machine",
            m_options.device.c_str(), std::strerror(errno));
    m_nextFeed = now + m_options.timeout / 4;
}

void Watchdog::release()
{
    if (m_device < 0)
        return;
    if (!m_canStop) {
        m_nextFeed = Instant{};
        return;
    }
    // The magic character: the close that follows is meant. Drivers without it (no
    // WDIOF_MAGICCLOSE) stop at any close.
    if (write(m_device, "V", 1) != 1)
        logLine(LogLevel::Warning, "watchdog %s cannot be stopped: %s -> it may reset this machine",
            m_options.device.c_str(), std::strerror(errno));
    forget();
}

void Watchdog::forget()
{
    if (m_device >= 0)
        close(m_device);
    m_device = -1;
    m_nextFeed = kNever;
}

} // namespace clustd::guard
