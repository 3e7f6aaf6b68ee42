#include "notify/sender.h"

#include "drivers/network/web_call.h"
#include "drivers/processes/check_processes.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/command_run.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/memory_file.h"
#include "notify/mail.h"
#include "util/log_categories.h"

#include <QFile>
#include <QStandardPaths>

#include <utility>

namespace clustd::notify {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using drivers::CommandRun;
using drivers::Outcome;

namespace {

/// Where it is, also for who was started from a shell that does not look there.
QString sendmail()
{
    const QString name = u"sendmail"_s;
    const QString found = QStandardPaths::findExecutable(name);
    return found.isEmpty() ? u"/usr/sbin/"_s + name : found;
}

/// By it no driver takes our processes for its own: no driver can be called so.
QByteArray markOf(const drivers::ProcessScope &scope)
{
    return scope.mark(u":notify"_s) + '0';
}

QList<QByteArray> environmentOf(
    const Notification &notification, const drivers::ProcessScope &scope)
{
    return {"CLUSTD_EVENT=" + toText(notification.occasion).toUtf8(),
        "CLUSTD_SUBJECT=" + notification.subject.toUtf8(),
        "CLUSTD_CLUSTER=" + notification.cluster.toUtf8(),
        "CLUSTD_NODE=" + notification.node.toUtf8(),
        "CLUSTD_MASTER=" + notification.master.toUtf8(),
        "CLUSTD_PREVIOUS_MASTER=" + notification.previousMaster.toUtf8(),
        "CLUSTD_TERM=" + QByteArray::number(qulonglong{notification.term}),
        QByteArray(drivers::DriverProcesses::kMarkName) + '=' + markOf(scope)};
}

} // namespace

DirectSender::DirectSender(config::Notify ways, drivers::ProcessScope scope, Duration within)
    : m_ways(std::move(ways))
    , m_scope(std::move(scope))
    , m_within(within)
    , m_secret(m_ways.webhook ? m_ways.webhook->secretFile : QString())
{
}

void DirectSender::send(const Notification &notification)
{
    m_deliveries.clear();
    m_open = (m_ways.command.isEmpty() ? 0 : 1) + (m_ways.webhook ? 1 : 0) + (m_ways.mail ? 1 : 0);
    if (!m_ways.command.isEmpty())
        run(u"command"_s, m_ways.command.argv, notification.text.toUtf8(), notification);
    if (m_ways.mail) {
        QStringList command{sendmail(), u"-t"_s, u"-i"_s};
        if (!m_ways.mail->from.isEmpty()) // Relays and SPF judge the sender of the envelope.
            command += {u"-f"_s, m_ways.mail->from};
        run(u"mail"_s, command, toMail(notification, *m_ways.mail), notification);
    }
    if (m_ways.webhook)
        callWebhook(notification);
}

void DirectSender::run(const QString &way, const QStringList &argv, const QByteArray &input,
    const Notification &notification)
{
    const Result<drivers::MemoryFile> file = drivers::MemoryFile::of(input);
    if (!file) {
        const Outcome outcome = Outcome::failed(file.error().text());
        QMetaObject::invokeMethod(
            this, [this, way, outcome] { finish(way, outcome); }, Qt::QueuedConnection);
        return;
    }
    drivers::ChildSpec spec;
    spec.argv = argv;
    spec.environment = drivers::withEnvironment(
        drivers::inheritedEnvironment(), environmentOf(notification, m_scope));
    spec.folder = QFile::encodeName(m_scope.folder);
    spec.input = file->descriptor();
    spec.checkTag = drivers::checkTagOf(spec); // G11: no fence waits for a notification.
    auto *run = new CommandRun(this);
    run->start(spec, way == u"mail" ? u"sendmail"_s : way,
        {m_within, drivers::kTerminateGrace, drivers::kKillWithin},
        [this, run, way](const Outcome &outcome) {
            run->deleteLater();
            finish(way, outcome);
        });
    if (drivers::OutputReader *output = run->output())
        connect(output, &drivers::OutputReader::line, this, [way](const QString &line) {
            qCInfo(lcOutput).noquote() << u"notify: %1: "_s.arg(way) + line;
        });
}

void DirectSender::callWebhook(const Notification &notification)
{
    const QString way = u"webhook"_s;
    const drivers::Placeholders values{{u"event"_s, toText(notification.occasion)},
        {u"subject"_s, notification.subject}, {u"text"_s, notification.text},
        {u"cluster"_s, notification.cluster}, {u"node"_s, notification.node},
        {u"master"_s, notification.master}, {u"previous_master"_s, notification.previousMaster},
        {u"term"_s, QString::number(notification.term)}};
    auto *task = new drivers::NetworkTask(*this, markOf(m_scope), way, {}, m_within,
        [this, way](const Outcome &outcome) { finish(way, outcome); });
    connect(
        task, &drivers::NetworkTask::askedToWait, this, [this](const drivers::ServerWait &wait) {
            m_wait = wait;
            Q_EMIT askedToWait(wait);
        });
    if (!m_wait.isOver())
        task->finish(Outcome::failed(m_wait.text()));
    call(*task, m_secret,
        {m_ways.webhook->request, values, m_ways.webhook->caFile,
            std::max<Duration>(m_within / 3, 1s), true},
        [way](const QString &said) {
            qCInfo(lcOutput).noquote() << u"notify: %1: "_s.arg(way) + said;
        });
}

void DirectSender::finish(const QString &way, const Outcome &outcome)
{
    if (!outcome.isOk)
        qCWarning(lcNotify).noquote() << u"cannot send notifications: "_s + outcome.why;
    m_deliveries.push_back({way, outcome.isOk ? QString() : outcome.why, outcome.output});
    if (--m_open == 0)
        Q_EMIT delivered(std::exchange(m_deliveries, {}));
}

} // namespace clustd::notify
