#include "plan_directory.h"

#include "config/instance.h"
#include "former_state.h"
#include "guard/plan_file.h"

#include <QDir>
#include <QFile>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

QString bootId()
{
    QFile file(u"/proc/sys/kernel/random/boot_id"_s);
    return file.open(QIODevice::ReadOnly) ? QString::fromLatin1(file.readAll()).trimmed()
                                          : u"unknown"_s;
}

QString runtimeDirectory()
{
    return qEnvironmentVariable("RUNTIME_DIRECTORY").section(u':', 0, 0);
}

QString unitsRuntimeDirectory(const QString &file)
{
    return config::Instance::ofFile(file).value_or(config::Instance()).runtimeFolder();
}

QString planDirectory(const config::Config &config)
{
    const QString runtime = runtimeDirectory();
    return runtime.isEmpty()
        ? planDirectoryIn(config.stateDir)
        : runtime + u"/guard-"_s + QString::fromStdString(config.cluster.id.value());
}

QString planDirectoryIn(const QString &state)
{
    return state + u"/guard-"_s + bootId();
}

QStringList plansOfUnit()
{
    const QString runtime = runtimeDirectory();
    QStringList directories;
    if (!runtime.isEmpty()) {
        for (const QString &name : QDir(runtime).entryList({u"guard-*"_s}, QDir::Dirs))
            directories += runtime + u'/' + name;
    }
    return directories;
}

QStringList planDirectories(const config::Config &config)
{
    const QString id = QString::fromStdString(config.cluster.id.value());
    if (id.isEmpty())
        return {};
    QStringList all{planDirectory(config), unitsRuntimeDirectory(config.file) + u"/guard-"_s + id};
    if (const QString former = formerStateFolder(config); !former.isEmpty())
        all += planDirectoryIn(former);
    all.removeDuplicates();
    return all;
}

void removeOldPlans(const config::Config &config)
{
    const auto state = TrustedFolder::open(QFile::encodeName(config.stateDir).toStdString());
    if (!state)
        return;
    const QString present = u"guard-"_s + bootId();
    for (const QString &old : QDir(config.stateDir).entryList({u"guard-*"_s}, QDir::Dirs)) {
        if (old != present)
            guard::removeOldPlans(*state, QFile::encodeName(old).constData());
    }
}

} // namespace clustd::daemon
