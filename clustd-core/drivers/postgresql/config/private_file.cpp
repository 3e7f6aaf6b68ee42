#include "drivers/postgresql/config/private_file.h"

#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/replace_file.h"

#include <QFile>
#include <QUuid>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Result<void> PrivateFile::write(const QByteArray &text)
{
    if (const ScopedFileSystemUser fsUser(m_owner); !m_path.isEmpty()
        && (readUntrustedFile(m_path, m_owner) == text || replaceFile(m_path, text)))
        return {};
    remove();
    const ScopedFileSystemUser fsUser(m_owner);
    Result<void> written;
    // Only the unit's drop-in provides the first directory. The last one keeps replication working
    // while /tmp is full.
    for (const QString &directory : {u"/run/clustd-private"_s, u"/tmp"_s, u"/dev/shm"_s}) {
        const QString path = u"%1/clustd-%2%3"_s.arg(
            directory, QUuid::createUuid().toString(QUuid::Id128), m_suffix);
        written = replaceFile(path, text);
        if (written) {
            m_path = path;
            return {};
        }
    }
    return fail(ErrorCode::System, {},
        u"%1 cannot be stored in /tmp or /dev/shm: %2"_s.arg(m_description, written.error().what),
        u"free space in /tmp, and let the database's user write to it"_s);
}

void PrivateFile::remove()
{
    const ScopedFileSystemUser fsUser(m_owner);
    if (!m_path.isEmpty())
        QFile::remove(std::exchange(m_path, {}));
}

} // namespace clustd::drivers
