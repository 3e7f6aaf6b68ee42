#include "command_line.h"
#include "control/alarm_problem.h"
#include "markup.h"
#include "pages.h"

namespace clustd::manual {
namespace {

using namespace Qt::Literals::StringLiterals;

/// "-f, --follow", "--wait TIME".
QByteArray termOf(const QCommandLineOption &option)
{
    QByteArrayList names;
    for (const QString &name : option.names())
        names += bold((name.size() == 1 ? u"-"_s : u"--"_s) + name);
    const QByteArray value = option.valueName().isEmpty() ? "" : ' ' + italic(option.valueName());
    return names.join(", ") + value;
}

void addOptions(Page &page, const QList<QCommandLineOption> &options)
{
    page.heading(u"OPTIONS"_s);
    for (const QCommandLineOption &option : options)
        page.entry(termOf(option), prose(option.description()));
}

void addExitCodes(Page &page)
{
    page.heading(u"EXIT STATUS"_s);
    for (const daemon::ExitMeaning &exit : daemon::exitMeanings())
        page.entry(bold(QString::number(static_cast<int>(exit.code))), prose(exit.meaning));
}

QByteArray reference(const QString &page, int section)
{
    return bold(page) + '(' + QByteArray::number(section) + ')';
}

} // namespace

Page overviewPage(const Program &clustd)
{
    Page page(clustd.name, 1, u"run a service on one machine of a cluster, with failover"_s);
    page.heading(u"SYNOPSIS"_s);
    page.paragraph(
        bold(u"clustd"_s) + " [" + italic(u"COMMAND"_s) + "] [" + italic(u"options"_s) + ']');
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(
        prose(u"clustd is a high-availability daemon. It runs a service on one machine of a "
              u"cluster, and fails over automatically if that machine crashes, hangs, loses "
              u"its network or fails its health check. One daemon runs on each machine, and a "
              u"majority of the machines elects the master. A master that loses its majority "
              u"stops the service before another machine starts it, which prevents split "
              u"brain."_s));
    page.paragraph(
        prose(u"Without a command, **clustd** runs the daemon, as **clustd run** does. The "
              u"other commands query or control a running daemon, or act on the local machine."_s));
    page.heading(u"COMMANDS"_s);
    QString group;
    for (const Subcommand &command : clustd.commands) {
        if (command.group != group) {
            group = command.group;
            page.subheading(group);
        }
        page.entry(reference(u"clustd-"_s + command.name, 1), prose(command.summary + u'.'));
    }
    addOptions(page, clustd.options);
    addExitCodes(page);
    page.heading(u"ENVIRONMENT"_s);
    page.entry(bold(u"CLUSTD_CONFIG"_s),
        prose(u"The configuration file, if `--config` does not name one."_s));
    page.entry(bold(u"CLUSTD_ID"_s),
        prose(u"The id of this machine, if several machines of the configuration run on one "
              u"host."_s));
    page.entry(bold(u"DEBUG"_s),
        prose(u"The debug categories to log, e.g. `clustd:*` or `clustd:election,clustd:link`."_s));
    page.heading(u"FILES"_s);
    page.entry(bold(u"/etc/clustd/config.yml"_s),
        "The configuration of this machine, see " + reference(u"clustd.yml"_s, 5) + '.');
    page.entry(bold(u"/var/lib/clustd"_s),
        prose(u"The usual `state_dir`, with the state file, the maintenance and pause "
              u"settings, and the event log. Never copy it to another machine or restore it "
              u"from a backup: that can cause split brain."_s));
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(u"clustd.yml"_s, 5) + ", " + reference(u"clustd-alarms"_s, 7) + ", "
        + reference(u"clustd-monitor"_s, 1) + ", "
        + plain(u"/usr/share/doc/clustd/INDEX.md, /usr/share/doc/clustd/CONCEPTS.md"_s));
    return page;
}

Page commandPage(const Program &clustd, const Subcommand &command)
{
    const QString &name = command.name;
    Page page(
        clustd.name + u'-' + name, 1, command.summary.left(1).toLower() + command.summary.mid(1));
    page.heading(u"SYNOPSIS"_s);
    for (const QString &form : command.arguments.split(u", "_s))
        page.paragraph(
            bold(u"clustd "_s + name) + " [" + italic(u"options"_s) + "] " + plain(form));
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(prose(command.summary + u". "_s + command.details));
    addOptions(page, command.options);
    page.heading(u"EXIT STATUS"_s);
    page.paragraph(
        "The exit code is 0 on success. " + reference(clustd.name, 1) + " lists the other codes.");
    page.heading(u"EXAMPLES"_s);
    for (const daemon::Example &example : command.examples)
        page.entry(prose(example.purpose), bold(example.commandLine));
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(clustd.name, 1) + ", " + reference(u"clustd.yml"_s, 5) + ", "
        + plain(u"/usr/share/doc/clustd/COMMANDS.md"_s));
    return page;
}

Page alarmsPage()
{
    Page page(u"clustd-alarms"_s, 7, u"what the alarms of clustd mean, and what to do"_s);
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(
        prose(u"An alarm reports a problem that needs an operator's attention. `clustd status` "
              u"shows the alarms of all machines, each with its code and a message that gives "
              u"the details. Below, \"the machine\" is the machine for which the alarm is "
              u"shown."_s));
    QString group;
    for (const control::AlarmText &alarm : control::alarmTable()) {
        if (alarm.group != group) {
            group = alarm.group;
            page.subheading(group);
        }
        page.entry(bold(alarm.code),
            prose(alarm.meaning + u"\n*What to do:* "_s + control::documentedRemedy(alarm)));
    }
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(u"clustd-status"_s, 1) + ", "
        + plain(u"/usr/share/doc/clustd/ALARMS.md, /usr/share/doc/clustd/TROUBLESHOOTING.md"_s));
    return page;
}

Page monitorPage(const Program &monitor, const QString &description)
{
    Page page(monitor.name, 1, u"show clustd clusters live"_s);
    page.heading(u"SYNOPSIS"_s);
    page.paragraph(
        bold(monitor.name) + " [" + italic(u"options"_s) + "] [" + italic(u"URI|FILE"_s) + "...]");
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(prose(description));
    page.paragraph(
        prose(u"Without options, the monitor opens the clusters of the last session. To create "
              u"a token for it, run `clustd token observer NAME` on a machine of the cluster."_s));
    addOptions(page, monitor.options);
    page.heading(u"EXAMPLE"_s);
    page.literal(u"clustd-monitor --connect ws://10.0.0.1:3001 --token-file alice.token"_s);
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(u"clustd"_s, 1) + ", " + reference(u"clustd-token"_s, 1));
    return page;
}

} // namespace clustd::manual
