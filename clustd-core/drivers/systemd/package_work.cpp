#include "drivers/systemd/package_work.h"

#include "util/descriptor.h"

#include <QFile>

#include <fcntl.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// Detects package changes by testing dpkg's frontend lock. Both apt and a directly run dpkg(1)
/// hold that lock while they work.
bool arePackagesChanging()
{
    const QString directory = qEnvironmentVariable("DPKG_ADMINDIR", u"/var/lib/dpkg"_s);
    const Descriptor file(::open(
        QFile::encodeName(directory + u"/lock-frontend"_s).constData(), O_RDONLY | O_CLOEXEC));
    struct flock lock = {};
    lock.l_type = F_WRLCK;
    lock.l_whence = SEEK_SET;
    return file.isOpen() && ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

} // namespace clustd::drivers
