#include "drivers/postgresql/primary/primary_settings_sync.h"

#include "util/log_categories.h"

#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr qsizetype kHbaRulesInAlarmMax = 3;

/// Returns the pg_hba.conf rules that are in @p settings but not in @p others. Each rule is quoted
/// for use in a message.
QStringList quotedHbaRulesNotIn(const queries::FailoverRelevantSettings &settings,
    const queries::FailoverRelevantSettings &others)
{
    QStringList rules;
    for (const QString &rule : settings.hbaRules) {
        if (!others.hbaRules.contains(rule))
            rules += u'\'' + rule + u'\'';
    }
    rules.removeDuplicates();
    return rules;
}

QString joinHbaRulesTruncated(const QStringList &rules)
{
    const QString named = rules.mid(0, kHbaRulesInAlarmMax).join(u", "_s);
    return rules.size() <= kHbaRulesInAlarmMax
        ? named
        : u"%1 and %2 more"_s.arg(named).arg(rules.size() - kHbaRulesInAlarmMax);
}

QStringList listDifferingAutoConfNames(const ServerConfig &primary, const ServerConfig &local)
{
    DataDirectory::AutoConfSettings differences = autoConfChangesToApply(local, primary, local);
    // Backup programs set these on the machine that they restore, and a primary ignores them.
    differences.remove(u"restore_command"_s);
    differences.remove(u"archive_cleanup_command"_s);
    return differences.keys();
}

} // namespace

DataDirectory::AutoConfSettings autoConfChangesToApply(
    const ServerConfig &before, const ServerConfig &now, const ServerConfig &local)
{
    static const QRegularExpression notReplicated(
        u"^(clustd\\..*|primary_.*|recovery_.*|synchronous_standby_names|synchronized_standby_"
        u"slots|"
        u"sync_replication_slots|hot_standby.*|default_transaction_read_only|port|listen_addresses|"
        u"cluster_name|unix_socket_.*|ssl|.*_file|data_directory)$"_s);
    // The names of the settings in the driver's `parameters` key. They are not copied from the
    // primary, because each machine applies them itself.
    QStringList managedNames;
    for (const ServerConfig *config : {&before, &now, &local})
        managedNames += config->value(u"clustd.parameters"_s).split(u',');
    DataDirectory::AutoConfSettings changes;
    const auto valueIn = [](const ServerConfig &config, const QString &name) {
        return config.contains(name) ? std::optional(config.value(name)) : std::nullopt;
    };
    for (const QString &name : before.settingNames() + now.settingNames()) {
        const std::optional<QString> value = valueIn(now, name);
        if (value == valueIn(before, name) || value == valueIn(local, name)
            || notReplicated.match(name).hasMatch() || managedNames.contains(name))
            continue;
        changes[name] = !value ? QString() : value->isNull() ? u""_s : *value;
    }
    return changes;
}

PrimarySettingsSync::PrimarySettingsSync(SqlSession &server, const DataDirectory &dataDirectory,
    const ProcessScope &scope, QString driver, QObject *parent)
    : AlarmSource(parent)
    , m_localSession(server)
    , m_dataDirectory(dataDirectory)
    , m_driverName(std::move(driver))
    , m_lastReadPrimarySettings(scope, m_driverName, u"settings"_s)
    , m_pendingSync(this)
{
}

void PrimarySettingsSync::recordAutoConfBaseline(const QString &master)
{
    m_lastReadPrimarySettings.writeOrWarn(master.toUtf8() + '\n' + m_dataDirectory.autoConfText());
}

void PrimarySettingsSync::stop()
{
    m_pendingSync.forget();
    m_differingAutoConfNames.clear();
    reportAlarm(u"differs-from-primary"_s, {});
}

void PrimarySettingsSync::syncFromPrimary(const QString &master, SqlSession &primary)
{
    m_pendingSync.forget();
    primary.runQuery(queries::autoConfText(), 5s,
        m_pendingSync.whileOn([this, master](const Result<QByteArray> &file) {
            if (!file)
                return;
            applyAutoConfChanges(master, *file);
            m_differingAutoConfNames = listDifferingAutoConfNames(ServerConfig::fromText(*file),
                ServerConfig::fromText(m_dataDirectory.autoConfText()));
        }));
    using Compared = Result<queries::FailoverRelevantSettings>;
    primary.runQuery(queries::failoverRelevantSettings(), 5s,
        m_pendingSync.whileOn([this](const Compared &onPrimary) {
            if (!onPrimary)
                return;
            m_localSession.runQuery(queries::failoverRelevantSettings(), 5s,
                m_pendingSync.whileOn([this, onPrimary](const Compared &local) {
                    if (local)
                        compareWithPrimary(*onPrimary, *local);
                }));
        }));
}

/// Updates the local postgresql.auto.conf with the changes made on the primary since the last poll.
/// The first poll after a change of master only records the new primary's file as a baseline.
/// A difference from that file is reported and not copied, because either machine may be the one
/// that has missed a change.
void PrimarySettingsSync::applyAutoConfChanges(const QString &master, const QByteArray &file)
{
    const QByteArray head = master.toUtf8() + '\n';
    const QByteArray snapshot = m_lastReadPrimarySettings.readAll();
    if (snapshot == head + file)
        return;
    const DataDirectory::AutoConfSettings changes = snapshot.startsWith(head)
        ? autoConfChangesToApply(ServerConfig::fromText(snapshot.mid(head.size())),
            ServerConfig::fromText(file), ServerConfig::fromText(m_dataDirectory.autoConfText()))
        : DataDirectory::AutoConfSettings();
    if (!changes.isEmpty()) {
        if (const Result<void> written = m_dataDirectory.updateAutoConf(changes); !written) {
            qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(m_driverName, written.error().text());
            return;
        }
        qCInfo(lcDrivers).noquote()
            << u"%1: ALTER SYSTEM on %2 has changed %3 -> apply the same change here"_s.arg(
                   m_driverName, master,
                   QStringList(changes.keyBegin(), changes.keyEnd()).join(u", "_s));
        m_localSession.runQuery(u"SELECT pg_reload_conf();"_s, 5s, [](const auto &) {});
    }
    m_lastReadPrimarySettings.writeOrWarn(head + file);
}

void PrimarySettingsSync::compareWithPrimary(const queries::FailoverRelevantSettings &onPrimary,
    const queries::FailoverRelevantSettings &local)
{
    // Reload the local server if its pg_hba.conf has changed, because it applies new rules only
    // after a reload. `systemctl reload` cannot do that, because clustd runs the server without its
    // systemd unit.
    if (const QStringList rules = quotedHbaRulesNotIn(local, {});
        std::exchange(m_loadedHbaRules, rules) != rules)
        m_localSession.runQuery(u"SELECT pg_reload_conf();"_s, 5s, [](const auto &) {});
    QList<control::AlarmMessage> texts;
    if (const QStringList lacking = quotedHbaRulesNotIn(onPrimary, local); !lacking.isEmpty())
        texts += control::AlarmMessage{
            u"pg_hba.conf here lacks the primary's %1, so clients may be refused after a "
            u"failover"_s.arg(joinHbaRulesTruncated(lacking)),
            u"copy the lines here"_s};
    static const QRegularExpression refusal(u" reject'$"_s);
    if (const QStringList more = quotedHbaRulesNotIn(local, onPrimary).filter(refusal);
        !more.isEmpty())
        texts += control::AlarmMessage{
            u"pg_hba.conf has %1 here and not on the primary"_s.arg(joinHbaRulesTruncated(more)),
            u"make the files identical"_s};
    const QMap<QString, QString> &localValues = local.valuesByName;
    const QMap<QString, QString> &primaryValues = onPrimary.valuesByName;
    QStringList settings;
    for (auto it = localValues.begin(); it != localValues.end(); ++it) {
        if (primaryValues.value(it.key(), it.value()) != it.value())
            settings += u"%1 is '%2' here and '%3' on the primary"_s.arg(
                it.key(), it.value(), primaryValues.value(it.key()));
    }
    if (!settings.isEmpty())
        texts += control::AlarmMessage{settings.join(u", "_s),
            u"make postgresql.conf identical on all machines, then run 'clustd reload' and "
            u"'SELECT pg_reload_conf()'"_s};
    // The values are left out, because a command among them may contain a password.
    if (!m_differingAutoConfNames.isEmpty())
        texts += control::AlarmMessage{
            u"postgresql.auto.conf here differs from the primary's in %1"_s.arg(
                m_differingAutoConfNames.join(u", "_s)),
            u"repeat the ALTER SYSTEM statement and 'SELECT pg_reload_conf()' on the "
            u"machine that has missed it. Put a value for only one machine into its "
            u"postgresql.conf"_s};
    reportAlarm(u"differs-from-primary"_s, control::AlarmMessage::join(texts));
}

} // namespace clustd::drivers
