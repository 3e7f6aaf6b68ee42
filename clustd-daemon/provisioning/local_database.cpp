#include "provisioning/local_database.h"

#include "provisioning/programs.h"
#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/data_folder.h"

#include <QDirIterator>
#include <QFileInfo>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

std::optional<LocalDatabase> LocalDatabase::of(const config::Config &config)
{
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type->name() != u"postgresql")
            continue;
        LocalDatabase database;
        database.m_settings = driver.own.as<drivers::PostgresqlSettings>();
        for (const drivers::ExclusiveResource &owned : driver.type->owned(driver.own)) {
            if (owned.kind == drivers::ExclusiveResource::Kind::Unit)
                database.m_unit = owned.name;
        }
        return database;
    }
    return std::nullopt;
}

QString LocalDatabase::name() const
{
    return m_settings.configFile.isEmpty() ? m_settings.dataFolder
                                           : m_settings.configFile.section(u'/', 3, 4);
}

bool LocalDatabase::isUsed() const
{
    constexpr uint kFirstOfUsers = 16384; // FirstNormalObjectId; files are called by their number
    QDirIterator files(m_settings.dataFolder + u"/base"_s, QDir::AllEntries | QDir::NoDotAndDotDot,
        QDirIterator::Subdirectories);
    while (files.hasNext()) {
        if (files.nextFileInfo().fileName().toUInt() >= kFirstOfUsers)
            return true;
    }
    return !QDir(m_settings.dataFolder + u"/pg_tblspc"_s).isEmpty();
}

Result<void> LocalDatabase::giveBack() const
{
    const drivers::DataFolder folder(m_settings.dataFolder, m_settings.owner);
    Result<void> alone = folder.setStandby(false);
    if (alone)
        alone = folder.setOwn({{u"synchronous_standby_names"_s, {}}, {u"primary_conninfo"_s, {}},
            {u"primary_slot_name"_s, {}}});
    if (!alone)
        return alone;
    // In folders of the owner, with his rights. Slots that nobody reads would fill the disk.
    const QStringList asOwner = m_settings.owner
        ? QStringList{u"setpriv"_s, u"--reuid=%1"_s.arg(m_settings.owner->uid),
            u"--regid=%1"_s.arg(m_settings.owner->gid), u"--clear-groups"_s}
        : QStringList();
    QList<QStringList> commands{asOwner
        + QStringList{u"sh"_s, u"-c"_s, u"rm -rf \"$0\"/pg_replslot/clustd_*"_s, folder.path()}};
    const bool isOfDebian = !m_settings.configFile.isEmpty();
    const QString startFile = QFileInfo(m_settings.configFile).path() + u"/start.conf"_s;
    if (isOfDebian && QFileInfo::exists(startFile))
        commands += asOwner + QStringList{u"sed"_s, u"-i"_s, u"s/^manual/auto/"_s, startFile};
    if (!m_unit.isEmpty()) {
        commands += isOfDebian ? QStringList{u"systemctl"_s, u"start"_s, m_unit}
                               : QStringList{u"systemctl"_s, u"enable"_s, u"--now"_s, m_unit};
    }
    for (const QStringList &command : std::as_const(commands)) {
        if (const Result<QString> done = runProgram(command); !done)
            return fail(done.error());
    }
    if (m_unit.isEmpty())
        return fail(ErrorCode::System, name(), u"no unit of the system starts it"_s,
            u"start it yourself; it is a primary"_s);
    return {};
}

} // namespace clustd::provisioning
