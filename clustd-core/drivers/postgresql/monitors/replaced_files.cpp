#include "drivers/postgresql/monitors/replaced_files.h"

#include "drivers/postgresql/files/data_directory.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/read_file.h"

#include <QFileInfo>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ReplacedFiles findReplacedFiles(
    const QString &dataDirectory, const std::optional<Account> &serverAccount)
{
    const auto server = DataDirectory(dataDirectory, serverAccount).readPostmasterInfo();
    if (!server)
        return ReplacedFiles::None;
    // Switch to the database's user, because root cannot read another user's /proc/PID/exe without
    // CAP_SYS_PTRACE.
    const ScopedFileSystemUser fileSystemUser(serverAccount);
    if (QFileInfo(u"/proc/%1/exe"_s.arg(server->pid)).symLinkTarget().endsWith(" (deleted)"_L1))
        return ReplacedFiles::Program;
    static const QRegularExpression library(u"\\.so[.\\d]* \\(deleted\\)\n"_s);
    return library.match(QString::fromUtf8(readProcFile(server->pid, "maps"))).hasMatch()
        ? ReplacedFiles::Libraries
        : ReplacedFiles::None;
}

} // namespace clustd::drivers
