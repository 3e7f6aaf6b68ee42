// What the data say, and what their server is started as.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/server_parameters.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/file_rights.h"
#include "util/log_categories.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kToolWithin = 10s;
constexpr Duration kSurveyWithin = 24h; ///< It may begin with a crash recovery.
/// A former primary that nobody elects votes like any replica from then on.
constexpr std::chrono::milliseconds kRestMost = 10s;
constexpr Duration kCompareEvery = 10s;
constexpr int kMayForbidAlterSystem = 17; ///< From this version on
constexpr qsizetype kSaidMost = 50; ///< Lines that are kept while a server starts

/// Of a server, not of a client that came too early.
bool isReasonForEnd(const QString &line)
{
    return (line.contains("FATAL"_L1) || line.contains("PANIC"_L1))
        && !line.contains("the database system is"_L1);
}

} // namespace

ChildSpec PostgresqlDriver::tool(const QStringList &argv) const
{
    ChildSpec spec;
    spec.argv = argv;
    spec.environment = withEnvironment(forPostgresql(inheritedEnvironment()),
        commandEnvironment(scope(), config().name, {}, "check", m_activation, Duration::zero()));
    // What tools print is read, and LANGUAGE outweighs every locale but "C".
    spec.environment = withEnvironment(
        spec.environment, {"LC_ALL=C.UTF-8", "LANGUAGE=", "PGPASSWORD=" + m_topology.password});
    if (settings().owner) // libpq looks for certificates at home.
        spec.environment = withEnvironment(spec.environment, settings().owner->environment());
    spec.account = settings().owner;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

ServerConfig PostgresqlDriver::serverConfig() const
{
    ServerConfig config(settings().fileOfServer());
    config.readOwnOf(settings().dataFolder);
    for (const auto &[name, value] : settings().parameters)
        config.set(name, value);
    return config;
}

void PostgresqlDriver::prepare()
{
    setStep(Step::Preparing);
    m_tool.start(tool({settings().programs + u"/pg_controldata"_s, u"-D"_s, m_folder.path()}),
        u"pg_controldata"_s, kToolWithin, whenDone([this](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (control)
                onControlRead(*control);
            else
                fail(u"%1 cannot be read: %2"_s.arg(m_folder.path(),
                    lines ? u"pg_controldata says nothing of use"_s : lines.error().text()));
        }));
}

void PostgresqlDriver::onControlRead(const ControlData &control)
{
    m_control = control;
    m_walEnd.reset();
    if (!m_folder.isRestored() && !isUnknown())
        findParting();
    switch (startStep(startFacts())) {
    case StartStep::Survey:
        return survey(u"postgres"_s);
    case StartStep::Rest:
        return rest();
    case StartStep::Replica:
        return launch(StartAs::Replica);
    case StartStep::Primary:
        return launch(StartAs::Primary);
    case StartStep::Recover:
        return launch(StartAs::Restored);
    }
}

/// So it is after pg_upgrade, too.
bool PostgresqlDriver::isUnknown() const
{
    return !m_memory.isOf(m_control->system) && !m_surveyed && !m_folder.isStandby();
}

StartFacts PostgresqlDriver::startFacts() const
{
    using Copy = StartFacts::Copy;
    using Master = StartFacts::Master;
    const Term written = m_memory.historyOf(m_control->system).last();
    const bool isUntouched = !m_folder.isStandby() && !m_memory.before();
    Copy copy = Copy::Replica;
    if (m_folder.isRestored())
        copy = Copy::Restored;
    else if (isUnknown())
        copy = Copy::Unknown;
    else if (isUntouched && m_memory.role() == CopyMemory::Role::Primary && written != Term{})
        copy = written == m_activation.token ? Copy::Resumed : Copy::Primary;
    else if (isUntouched && m_surveyed)
        copy = m_origin == 0 ? Copy::Empty : Copy::Used;
    const bool isElsewhere = !m_topology.master.isEmpty() && m_topology.master != scope().node;
    const Master master = m_activation.isOfMaster() ? Master::Here
        : isElsewhere                               ? Master::Elsewhere
                                                    : Master::Unknown;
    return {copy, master, m_control->isShutDownAsPrimary(), m_hasServed, isPaused()};
}

/// Of data that were never clustd's nobody knows anything, and started as a replica they would lose
/// what is in unlogged tables. So a server without clients tells of them.
void PostgresqlDriver::survey(const QString &database)
{
    QStringList argv{settings().programs + u"/postgres"_s, u"--single"_s, u"-D"_s, m_folder.path()};
    if (!settings().configFile.isEmpty())
        argv += {u"-c"_s, u"config_file="_s + settings().configFile};
    argv += serverOptions(StartAs::Primary, settings(), serverConfig(), *m_control);
    for (const char *setting : {"lc_messages=C", "log_destination=stderr", "logging_collector=off",
             "default_transaction_read_only=off", "default_transaction_isolation=read committed",
             "statement_timeout=0"})
        argv += {u"-c"_s, QString::fromLatin1(setting)};
    // By this account clustd speaks with the server, and not everybody has it.
    const QByteArray account = "DO $$BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = "
        + sqlText(ownerName()).toUtf8() + ") THEN CREATE ROLE \"" + ownerName().toUtf8()
        + "\" SUPERUSER LOGIN; END IF; END$$\n";
    const QByteArray create = database == u"postgres" ? "" : "CREATE DATABASE postgres\n";
    m_tool.start(tool(argv + QStringList{database}), u"postgres --single"_s, kSurveyWithin,
        whenDone([this, database](const Result<QStringList> &lines) {
            if (!lines && database == u"postgres") // It may be missing; all else fails there too.
                survey(u"template1"_s);
            else if (lines)
                onSurveyed(*lines);
            else
                fail(lines.error().text());
        }),
        create + account + queries::survey().sql.toUtf8());
}

void PostgresqlDriver::onSurveyed(const QStringList &lines)
{
    const std::optional<queries::Survey> found = queries::survey().parse(lines);
    if (!found) {
        fail(u"cannot be asked what its data are"_s, lines.isEmpty() ? QString() : lines.last());
        return;
    }
    m_surveyed = Position{found->history, 0};
    m_origin = found->hasUserData || found->history.last() != Term{}
        ? m_control->system.toULongLong()
        : 0;
    prepare(); // It has written since.
}

/// A replica is known by its standby.signal, which goes when it leaves recovery. Where nobody has
/// ordered that, it has taken writes of its own, which count for nothing.
void PostgresqlDriver::findParting()
{
    const bool hasLeft = m_memory.role() == CopyMemory::Role::Replica && !m_folder.isStandby()
        && m_control->isOfPrimary() && !m_memory.before();
    const WriteHistory history = m_memory.historyOf(m_control->system);
    if (!hasLeft || history.last() == Term{})
        return;
    // On a timeline of its own it shows where that was; else all may be its own.
    const quint64 newest = beginOfNewestTimeline(m_folder.path() + u"/pg_wal"_s);
    const quint64 parting = newest > history.lastFrom() ? newest : 0;
    qCWarning(lcDrivers).noquote()
        << u"%1: this copy was a primary without clustd's order -> take back what only it has"_s
               .arg(config().name);
    m_memory.noteBefore({history.upTo(parting > 0 ? parting : m_control->checkpoint).last(),
        parting > 0 ? parting : m_control->checkpoint, false});
    m_memory.setParting(parting);
}

void PostgresqlDriver::rest()
{
    setStep(Step::Resting);
    finish(Outcome::ok());
    lookAgain(0ms);
    const bool isClustds = m_memory.role() == CopyMemory::Role::Primary;
    if (isClustds && !m_folder.isRestored())
        pace(kRestMost, [this] { launch(StartAs::Replica); });
}

// ---- its start

void PostgresqlDriver::launch(StartAs as)
{
    setStep(Step::Launching);
    m_hasServed = true;
    m_effort = 0;
    m_said.clear();
    if (const Result<void> written = writeFiles(as); !written) {
        fail(written.error().text());
        return;
    }
    // J1: the voter set may demand synchronous replication although this machine's file does not.
    PostgresqlSettings inForce = settings();
    inForce.isSynchronous = inForce.isSynchronous || m_commitRule.isSynchronous();
    m_areCommitsEnforced = inForce.isSynchronous;
    m_options = serverOptions(as, inForce, serverConfig(), *m_control);
    if (m_folder.version() >= kMayForbidAlterSystem) // By that a replica is told whom to follow.
        m_options += {u"-c"_s, u"allow_alter_system=on"_s};
    m_isEnlarged
        = as == StartAs::Replica && !tooSmallForReplica(serverConfig(), *m_control).isEmpty();
    m_slot = slotName();
    ExecDriver::start(m_activation, whenDone([this, as](const Outcome &outcome) {
        const QString words = outcome.isOk ? QString() : lastWords();
        if (outcome.isOk)
            onLaunched(as);
        else
            fail(outcome.why, words.isEmpty() ? outcome.output : words);
    }));
}

Result<void> PostgresqlDriver::writeFiles(StartAs as)
{
    const bool isReplica = as == StartAs::Replica;
    // What was rewound or fetched starts only with the WAL of its master, like what has lost its
    // own.
    m_needsMaster = isReplica
        && (m_memory.role() == CopyMemory::Role::Mended
            || !WalFile::last(m_folder.path() + u"/pg_wal"_s, m_control->segmentSize));
    const QString from
        = m_needsMaster && !m_topology.master.isEmpty() && m_topology.master != scope().node
        ? replicationAs(u"clustd-mending"_s)
        : QString();
    DataFolder::Own own = parameterLines(settings());
    own[u"primary_conninfo"_s] = from;
    own.insert(slotLinesAtStart(isReplica, serverConfig()));
    const QString standbys = serverConfig().value(u"synchronous_standby_names"_s);
    if (m_commitRule.isSynchronous())
        own[u"synchronous_standby_names"_s] = SynchronousStandbys::namesOf(m_commitRule);
    else if (standbys.isEmpty() || SynchronousStandbys::isOurs(standbys))
        own[u"synchronous_standby_names"_s] = QString();
    m_rulePresent = own.value(u"synchronous_standby_names"_s);
    Result<void> done = as == StartAs::Restored ? Result<void>() : m_folder.setStandby(isReplica);
    if (done)
        done = m_folder.setOwn(own);
    if (done)
        done = m_folder.writePassword(m_topology.password);
    if (done && isReplica)
        m_folder.forgetStrangeTimelines(m_control->timeline);
    const Result<bool> admitted = done ? admitReplicasHere() : Result<bool>(false);
    const QString startFile = QFileInfo(settings().configFile).path() + u"/start.conf"_s;
    const Result<bool> isOurs = admitted && !settings().configFile.isEmpty()
        ? leaveStartToUs(
            startFile, keeperOfFile(startFile, settings().configFile, settings().owner))
        : Result<bool>(false);
    for (const Result<bool> &step : {admitted, isOurs}) {
        if (done && !step)
            done = clustd::fail(step.error());
    }
    if (!done)
        return done;
    if (*isOurs)
        qCInfo(lcDrivers).noquote()
            << u"%1: the system does not start the server any more (start.conf: manual)"_s.arg(
                   config().name);
    if (*admitted)
        qCInfo(lcDrivers).noquote()
            << u"%1: added the lines for replicas to %2"_s.arg(config().name, settings().hbaFile);
    return {};
}

/// Other `parameters`: the server takes them over, or tells what has to wait for its next start.
void PostgresqlDriver::onAdjusted()
{
    if (m_step != Step::Replica && m_step != Step::Primary)
        return;
    if (const Result<void> written = m_folder.setOwn(parameterLines(settings())); !written) {
        qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(config().name, written.error().text());
        return;
    }
    m_local.ask(u"SELECT pg_reload_conf();"_s, config().timeouts.check, [](const auto &) {});
}

void PostgresqlDriver::complete(ChildSpec &spec, const char *action, Duration /*within*/) const
{
    spec.environment = forPostgresql(spec.environment);
    if (qstrcmp(action, "start") == 0)
        spec.argv += m_options;
}

void PostgresqlDriver::onLaunched(StartAs as)
{
    m_said.clear();
    const auto server = m_folder.server();
    if (!server) {
        fail(u"the server has ended"_s, lastWords());
        return;
    }
    ChildSpec spec = tool(psqlCommand(settings().programs,
        u"host='%1' port=%2 user='%3' dbname=postgres"_s.arg(
            server->socketFolder, QString::number(server->port), ownerName())));
    m_local.setServer(spec);
    m_chores.setServer(spec);
    m_disk.begin(config().timeouts.check);
    if (mayWeakenCommits()) {
        relaunch(u"replication became synchronous while it started"_s);
    } else if (as == StartAs::Primary) {
        setStep(Step::Promoting);
        m_isResumed = m_memory.historyOf(m_control->system).last() == m_activation.token;
        if (m_isResumed)
            onPrimary();
        else
            noteMastership();
    } else if (as == StartAs::Restored) {
        setStep(Step::Promoting);
        awaitPromotion(clusterNow() + config().timeouts.start);
    } else {
        setStep(Step::Replica);
        m_signal.addPath(m_folder.signalFile());
        m_server.begin(false);
        m_watch.noteStream(true); // Its silence begins now.
        tellDifference();
        if (m_activation.isOfMaster()) {
            promote();
        } else {
            finish(Outcome::ok());
            m_repair.tidy();
            lookAgain(0ms);
        }
    }
}

/// Whether the server was started before replication became synchronous, with settings under which
/// a commit would not wait for replicas, or a replica would follow late.
bool PostgresqlDriver::mayWeakenCommits() const
{
    if (!m_commitRule.isSynchronous() || m_areCommitsEnforced)
        return false;
    const ServerConfig config = serverConfig();
    const QString commit = config.value(u"synchronous_commit"_s).toLower();
    const QString delay = config.value(u"recovery_min_apply_delay"_s);
    return !(commit.isEmpty() || commit == u"on" || commit == u"remote_apply")
        || !(delay.isEmpty() || delay.startsWith(u'0'));
}

/// PostgreSQL lets a replica get on only with settings as large as those of the primary, and stops
/// its replay where that is given larger ones.
void PostgresqlDriver::tellDifference()
{
    const Instant now = clusterNow();
    if (m_reader.isRunning() || now - m_comparedAt < kCompareEvery)
        return;
    m_comparedAt = now;
    compareSettings([this](bool isTooSmall) {
        if (isTooSmall)
            relaunch(u"the primary has larger settings"_s);
    });
}

void PostgresqlDriver::compareSettings(const std::function<void(bool isTooSmall)> &then)
{
    m_reader.cancel();
    m_reader.start(tool({settings().programs + u"/pg_controldata"_s, u"-D"_s, m_folder.path()}),
        u"pg_controldata"_s, kToolWithin, inStep([this, then](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (!control) {
                then(false);
                return;
            }
            const QStringList smaller = tooSmallForReplica(serverConfig(), *control);
            const QString text = smaller.isEmpty() ? QString()
                                                   : smaller.join(u", "_s)
                    + u" -> the replica runs with the larger value; set it here too, or this "
                      u"machine will be a smaller primary"_s;
            if (std::exchange(m_differenceTold, text) != text)
                Q_EMIT alarmed(u"settings-differ"_s, text);
            if (smaller.isEmpty()) {
                if (m_isEnlarged)
                    considerRestart(u"it needs no larger settings than its own any more"_s);
                then(false);
                return;
            }
            m_local.ask(queries::hasSettingBelow(control->leastOfReplica), config().timeouts.check,
                inStep([then](const Result<bool> &isBelow) { then(isBelow && *isBelow); }));
        }));
}

void PostgresqlDriver::noteOutput(const QString &line)
{
    if (m_step != Step::Launching)
        return;
    m_said += line;
    if (m_said.size() > kSaidMost)
        m_said.removeFirst();
}

/// Where the server keeps a log of its own, they are there.
QStringList PostgresqlDriver::lastLines() const
{
    constexpr qint64 kTail = 8192;
    const FileRights rights(settings().owner);
    QFile current(m_folder.path() + u"/current_logfiles"_s);
    if (!current.open(QIODevice::ReadOnly))
        return m_said;
    QString path = QString::fromUtf8(current.readLine()).section(u' ', 1).trimmed();
    if (!path.startsWith(u'/'))
        path.prepend(m_folder.path() + u'/');
    QFile log(path);
    if (!log.open(QIODevice::ReadOnly))
        return {};
    log.seek(std::max<qint64>(0, log.size() - kTail));
    return QString::fromUtf8(log.readAll()).split(u'\n', Qt::SkipEmptyParts);
}

/// The reason for its end, not what it says after that.
QString PostgresqlDriver::lastWords() const
{
    const QStringList lines = lastLines();
    const auto reason = std::find_if(lines.rbegin(), lines.rend(), isReasonForEnd);
    return reason == lines.rend() ? QString() : *reason;
}

/// A copy that was fetched or rewound asks for it again and again, and would for ever. Of another
/// one nobody may say so: it may hold what no other has.
bool PostgresqlDriver::lacksWal() const
{
    constexpr int kAskedInVain = 3;
    if (m_step != Step::Launching || m_memory.role() != CopyMemory::Role::Mended)
        return false;
    const QStringList lines = lastLines();
    return lines.filter(u"has already been removed"_s).size() >= kAskedInVain
        && lines.filter(u"restored log file"_s).isEmpty();
}

} // namespace clustd::drivers
