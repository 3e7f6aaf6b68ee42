// Writes what is installed beside the programs and made from their own tables: manual pages, and
// completions for bash, zsh and fish. And the tables of the docs, which .dev/doc-tables puts
// in their places. Runs in the build; nobody installs it.

#include "completions.h"
#include "pages.h"
#include "tables.h"
#include "util/error.h"
#ifdef CLUSTD_HAS_MONITOR
#include "options.h"
#endif

#include <QDir>
#include <QFile>
#include <QTextStream>

#include <cstdio>
#include <cstdlib>

using namespace clustd;
using namespace clustd::manual;
using namespace Qt::Literals::StringLiterals;

namespace {

/// Below one folder, as it is to lie below /usr/share. The first fault ends the program.
class Share
{
public:
    explicit Share(QString folder)
        : m_folder(std::move(folder))
    {
        // A command that is gone leaves no page behind.
        QDir(m_folder).removeRecursively();
    }

    void write(const QString &name, const QByteArray &bytes) const
    {
        QFile file(m_folder + u'/' + name);
        if (!QDir().mkpath(QFileInfo(file).path()) || !file.open(QIODevice::WriteOnly)
            || file.write(bytes) != bytes.size())
            end({ErrorCode::System, file.fileName(), file.errorString(), {}});
    }

    void writeCompletions(const Program &program) const
    {
        write(u"bash-completion/completions/"_s + program.name, bashCompletion(program));
        write(u"zsh/vendor-completions/_"_s + program.name, zshCompletion(program));
        write(u"fish/vendor_completions.d/%1.fish"_s.arg(program.name), fishCompletion(program));
    }

    [[noreturn]] static void end(const Error &why)
    {
        std::fprintf(stderr, "clustd-manual: %s\n", qUtf8Printable(why.text()));
        std::exit(1);
    }

private:
    const QString m_folder;
};

QString readText(const QString &path)
{
    QFile file(path);
    if (!file.open(QIODevice::ReadOnly))
        Share::end({ErrorCode::System, path, file.errorString(), {}});
    return QString::fromUtf8(file.readAll());
}

} // namespace

int main(int argc, char **argv)
{
    if (argc != 4)
        Share::end({ErrorCode::Usage, {}, u"wrong use"_s,
            u"clustd-manual FOLDER docs/CONFIGURATION.md EXAMPLE.yml"_s});
    const QString folder = QString::fromLocal8Bit(argv[1]);

    const Share daemon(folder + u"/clustd"_s);
    const Program clustd = clustdProgram();
    daemon.write(u"man/man1/clustd.1"_s, overviewPage(clustd).bytes());
    for (const Subcommand &command : clustd.commands)
        daemon.write(
            u"man/man1/clustd-%1.1"_s.arg(command.name), commandPage(clustd, command).bytes());
    daemon.write(u"man/man5/clustd.yml.5"_s,
        configPage(
            readText(QString::fromLocal8Bit(argv[2])), readText(QString::fromLocal8Bit(argv[3])))
            .bytes());
    daemon.write(u"man/man7/clustd-alarms.7"_s, alarmsPage().bytes());
    daemon.writeCompletions(clustd);

    const Share docs(folder + u"/tables"_s);
    const QMap<QString, QString> tables = docTables();
    for (auto table = tables.begin(); table != tables.end(); ++table)
        docs.write(table.key() + u".md"_s, table.value().toUtf8());

#ifdef CLUSTD_HAS_MONITOR
    const Share desktop(folder + u"/clustd-monitor"_s);
    const Program monitor{u"clustd-monitor"_s, monitor::optionTable(), {}};
    desktop.write(
        u"man/man1/clustd-monitor.1"_s, monitorPage(monitor, monitor::description()).bytes());
    desktop.writeCompletions(monitor);
#endif
    return 0;
}
