#include "report/report_contents.h"

#include "commands/control_session.h"
#include "commands/load_config.h"
#include "commands/own_guard.h"
#include "control/output.h"
#include "control/status_text.h"
#include "plan_directory.h"
#include "report/redaction.h"
#include "storage/journal_file.h"
#include "util/read_file.h"
#include "util/run_to_end.h"
#include "util/trusted_file.h"
#include "version.h"

#include <QCborArray>
#include <QCoreApplication>
#include <QDateTime>
#include <QDir>
#include <QFileInfo>
#include <QJsonDocument>
#include <QRegularExpression>

#include <sys/utsname.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr auto kProgramWithin = 30s;
constexpr auto kDaemonWithin = 5s;
constexpr qint64 kEventsAsked = 1000;
constexpr qsizetype kJournalBytesMax = qsizetype{16} * 1024 * 1024;
const QString kLogLines = u"20000"_s;

class Collector
{
public:
    Collector(const QString &configFile, bool withOutput)
        : m_file(configFile)
        , m_withOutput(withOutput)
        , m_loaded(config::loadConfig(configFile))
        , m_config(m_loaded.asFarAsRead)
    {
    }

    std::vector<ReportFile> collect()
    {
        // First, since it learns what to leave out of all others.
        const QString config
            = m_redaction.configText(m_loaded.yaml, QFileInfo(m_file).absolutePath());
        for (const config::Cluster *cluster : {&m_config.cluster, &m_loaded.asFarAsRead.cluster}) {
            m_redaction.add(QString::fromUtf8(cluster->secret));
            for (const QByteArray &secret : cluster->previousSecrets)
                m_redaction.add(QString::fromUtf8(secret));
        }
        add(u"versions.txt"_s, u"clustd, system and unit"_s, versions());
        add(u"config.txt"_s, u"the configuration, line by line"_s,
            config.isEmpty() ? m_loaded.faultText() + u'\n' : config);
        addCommand(u"check"_s, u"what is wrong with the configuration"_s, {u"--file-only"_s});
        addCommand(u"doctor"_s, u"what is wrong with this machine"_s);
        addFromDaemon();
        addCommand(u"links"_s, u"the links between the machines"_s);
        add(u"files.txt"_s, u"names and sizes in state_dir"_s, files());
        addJournals();
        add(u"log.txt"_s, u"the log of the unit %1"_s.arg(unit()), log());
        return std::move(m_files);
    }

private:
    void add(const QString &name, const QString &what, const QString &text)
    {
        QString clean;
        clean.reserve(text.size());
        for (const QStringView line : QStringView(text).split(u'\n'))
            clean += m_redaction.apply(line.toString()) + u'\n';
        clean.chop(1);
        m_files.push_back({name, what, clean.toUtf8()});
    }

    /// What a program prints, errors too, and how it ends where that is not well.
    static QString run(const QString &program, const QStringList &arguments)
    {
        const ProgramResult result = runToEnd(QStringList{program} + arguments,
            {.timeout = kProgramWithin, .mergesErrorOutput = true});
        QString text = QString::fromUtf8(result.output);
        if (result.end == ProgramResult::End::NotStarted)
            return u"(%1 is not installed)\n"_s.arg(program);
        if (result.end == ProgramResult::End::TimedOut)
            text += u"(killed after %1 s)\n"_s.arg(kProgramWithin.count());
        else if (result.exitCode != 0)
            text += u"(exit code %1)\n"_s.arg(result.exitCode);
        return text;
    }

    void addCommand(const QString &command, const QString &what, const QStringList &options = {})
    {
        QStringList arguments = QStringList{command} + options;
        if (!m_file.isEmpty())
            arguments << u"--config"_s << m_file;
        add(command + u".txt"_s, what, run(QCoreApplication::applicationFilePath(), arguments));
    }

    /// Of the service manager: that of the running daemon, else the packaged one.
    [[nodiscard]] QString unit() const
    {
        const QString usual = u"clustd.service"_s;
        const Result<std::optional<OwnGuard>> guard = OwnGuard::find(m_config);
        if (!guard || !*guard)
            return usual;
        const QString groups = QString::fromUtf8(readProcFile((*guard)->pid(), "cgroup"));
        static const QRegularExpression form(u"/([^/\n]+\\.service)"_s);
        const QRegularExpressionMatch match = form.match(groups);
        return match.hasMatch() ? match.captured(1) : usual;
    }

    [[nodiscard]] QString versions() const
    {
        utsname kernel{};
        ::uname(&kernel);
        QString text = u"clustd " CLUSTD_VERSION "\nQt %1\n%2 %3 %4\ntime %5\n\n"_s.arg(
            QLatin1StringView(qVersion()), QString::fromUtf8(kernel.sysname),
            QString::fromUtf8(kernel.release), QString::fromUtf8(kernel.machine),
            QDateTime::currentDateTime().toOffsetFromUtc(0).toString(Qt::ISODate));
        text += QString::fromUtf8(readFileOrEmpty(u"/etc/os-release"_s)) + u'\n';
        return text
            + run(u"systemctl"_s,
                {u"show"_s, unit(),
                    u"--property=LoadState,ActiveState,SubState,Result,NRestarts,ExecMainStatus,"
                    "ActiveEnterTimestamp,MemoryCurrent,FragmentPath,DropInPaths"_s});
    }

    [[nodiscard]] control::ClusterStatus shown(const control::ClusterStatus &status) const
    {
        return m_withOutput ? status : control::withholdOutput(status);
    }

    /// Status and events, asked here so that what drivers printed can be left out.
    void addFromDaemon()
    {
        const QString statusText = u"status.txt"_s;
        const QString whatStatus = u"the cluster as this machine sees it"_s;
        const auto session = ControlSession::toOwn(m_config);
        if (!session) {
            add(statusText, whatStatus, session.error().text() + u'\n');
            return;
        }
        const Result<control::ClusterStatus> status = (*session)->status(kDaemonWithin);
        if (!status) {
            add(statusText, whatStatus, status.error().text() + u'\n');
            return;
        }
        add(statusText, whatStatus,
            control::statusText(shown(*status), QDateTime::currentDateTimeUtc()));
        add(u"status.json"_s, u"the status as JSON"_s,
            QString::fromUtf8(QJsonDocument(control::toJson(shown(*status))).toJson()));
        const auto events
            = (*session)->request(u"events"_s, {{u"limit"_s, kEventsAsked}}, kDaemonWithin);
        std::vector<control::EventEntry> entries;
        const QCborArray given = events ? events->value(u"entries"_s).toArray() : QCborArray();
        for (const QCborValue value : given) {
            if (const Result<control::EventEntry> entry = control::eventFromCbor(value.toMap()))
                entries.push_back(m_withOutput ? *entry : control::withholdOutput(*entry));
        }
        control::sortByTime(entries);
        QString lines;
        for (const control::EventEntry &entry : entries)
            lines += control::eventLine(entry) + u'\n';
        add(u"events.txt"_s, u"the newest events, from all machines"_s, lines);
    }

    [[nodiscard]] QString files() const
    {
        QString text;
        const QStringList folders{m_config.stateDir, planDirectory(m_config)};
        for (const QString &folder : folders) {
            if (!folder.isEmpty())
                text += folder + u":\n"_s
                    + run(u"ls"_s, {u"-la"_s, u"--time-style=full-iso"_s, folder}) + u'\n';
        }
        return text;
    }

    /// Only what is an event: whatever else the file may be must not be packed.
    void addJournals()
    {
        const QString journal = m_config.log.journal;
        if (journal.isEmpty())
            return;
        for (const QString &path : {journal + u".1"_s, journal}) {
            const auto bytes = readTrustedFile(path, kJournalBytesMax);
            if (!bytes)
                continue;
            QString text;
            for (const QByteArray &line : storage::JournalFile::linesOf(*bytes)) {
                QJsonObject event = QJsonDocument::fromJson(line).object();
                QJsonObject detail = event[u"detail"_s].toObject();
                if (!event.contains(u"event"_s))
                    continue;
                if (!m_withOutput && detail.contains(control::kOutputKey)) {
                    detail[control::kOutputKey] = QJsonValue();
                    event[u"detail"_s] = detail;
                }
                text += QString::fromUtf8(QJsonDocument(event).toJson(QJsonDocument::Compact))
                    + u'\n';
            }
            add(path == journal ? u"events.jsonl"_s : u"events.jsonl.1"_s, u"the event log"_s,
                text);
        }
    }

    [[nodiscard]] QString log() const
    {
        const QString all = run(u"journalctl"_s,
            {u"--unit"_s, unit(), u"--no-pager"_s, u"--output=short-iso-precise"_s, u"--lines"_s,
                kLogLines});
        if (m_withOutput)
            return all;
        QString text;
        for (const QString &line : all.split(u'\n')) {
            if (!line.contains(u" clustd.output: "_s))
                text += line + u'\n';
        }
        text.chop(1);
        return text;
    }

    const QString m_file;
    const bool m_withOutput;
    const config::Loaded m_loaded;
    const config::Config m_config; ///< As far as the file can be read
    Redaction m_redaction;
    std::vector<ReportFile> m_files;
};

} // namespace

std::vector<ReportFile> reportContents(const QString &configFile, bool withOutput)
{
    return Collector(configFile, withOutput).collect();
}

} // namespace clustd::daemon
