#include "command_line.h"
#include "control/alarm_table.h"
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
    Page page(clustd.name, 1, u"run a service on exactly one of several machines"_s);
    page.heading(u"SYNOPSIS"_s);
    page.paragraph(
        bold(u"clustd"_s) + " [" + italic(u"COMMAND"_s) + "] [" + italic(u"options"_s) + ']');
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(prose(
        u"clustd runs a service on exactly one of several machines, and moves it automatically "
        u"when that machine dies, hangs, loses its network, fails its health check or goes into "
        u"maintenance. One daemon runs on each machine. A majority of them elects the master, "
        u"which "
        u"holds a lease and has stopped everything before it expires."_s));
    page.paragraph(prose(
        u"**clustd** without a command is **clustd run**, the daemon. All others ask it, or act "
        u"on its machine."_s));
    page.heading(u"COMMANDS"_s);
    for (const Subcommand &command : clustd.commands)
        page.entry(reference(u"clustd-"_s + command.name, 1), prose(command.summary + u'.'));
    addOptions(page, clustd.options);
    addExitCodes(page);
    page.heading(u"ENVIRONMENT"_s);
    page.entry(bold(u"CLUSTD_CONFIG"_s),
        prose(u"The configuration file, if `--config` does not name one."_s));
    page.entry(bold(u"CLUSTD_ID"_s),
        prose(u"Which of the configured machines this one is, if several run on one host."_s));
    page.entry(bold(u"DEBUG"_s),
        prose(u"Adds categories to the log: `clustd:*` or `clustd:election,clustd:link`."_s));
    page.heading(u"FILES"_s);
    page.entry(bold(u"/etc/clustd/config.yml"_s),
        "The configuration of this machine, see " + reference(u"clustd.yml"_s, 5) + '.');
    page.entry(bold(u"/var/lib/clustd"_s),
        prose(u"Vote, settings and journal, if `state_dir` says so. Never copy it to another "
              u"machine, never restore it from a backup."_s));
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(u"clustd.yml"_s, 5) + ", " + reference(u"clustd-alarms"_s, 7) + ", "
        + reference(u"clustd-monitor"_s, 1) + ", " + plain(u"/usr/share/doc/clustd/OPERATE.md"_s));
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
    page.paragraph("0 if it is done; " + reference(clustd.name, 1) + " lists the others.");
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(clustd.name, 1) + ", " + reference(u"clustd.yml"_s, 5));
    return page;
}

Page alarmsPage()
{
    Page page(u"clustd-alarms"_s, 7, u"what the alarms of clustd mean, and what to do"_s);
    page.heading(u"DESCRIPTION"_s);
    page.paragraph(prose(u"`clustd status` shows the alarms of all machines, each with a text that "
                         u"names the facts."_s));
    for (const control::AlarmText &alarm : control::alarmTable()) {
        page.entry(
            bold(alarm.code), prose(alarm.meaning + u".\n*What to do:* "_s + alarm.remedy + u'.'));
    }
    page.heading(u"SEE ALSO"_s);
    page.paragraph(
        reference(u"clustd-status"_s, 1) + ", " + plain(u"/usr/share/doc/clustd/OPERATE.md"_s));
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
        prose(u"Without options it opens the clusters of the last session. A token for it "
              u"is created by `clustd token observer NAME`, on a machine of the cluster."_s));
    addOptions(page, monitor.options);
    page.heading(u"EXAMPLE"_s);
    page.literal(u"clustd-monitor --connect ws://10.0.0.1:3001 --token-file alice.token"_s);
    page.heading(u"SEE ALSO"_s);
    page.paragraph(reference(u"clustd"_s, 1) + ", " + reference(u"clustd-token"_s, 1));
    return page;
}

} // namespace clustd::manual
