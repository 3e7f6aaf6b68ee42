#include "command_line.h"
#include "commands/command_table.h"
#include "logging.h"
#include "output.h"
#include "process_context.h"
#include "selected_instance.h"
#include "util/process_start.h"
#include "version.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <QNetworkProxyFactory>

#include <cstdio>
#include <dlfcn.h>

namespace {

/// The first moment that is ours: the constructors of all libraries take some milliseconds, and
/// come after it. (Sanitizers must be the first themselves.)
#ifndef __SANITIZE_ADDRESS__
[[gnu::section(".preinit_array"), gnu::used]] void (*const s_first)() = clustd::holdHarmlessSignals;
#endif

/// The portable packages have Qt's plugins beside its library. Those of the system are for another
/// Qt, and the program's own folder is not known once an upgrade has replaced its file.
void useBundledPlugins()
{
    Dl_info library{};
    if (::dladdr(qVersion(), &library) == 0)
        return;
    const QString folder = QFileInfo(QFile::decodeName(library.dli_fname)).path();
    if (QFileInfo::exists(folder + QLatin1StringView("/tls/libqopensslbackend.so")))
        QCoreApplication::setLibraryPaths({folder});
}

/// Looks for --json in a command line that the parser has refused.
bool asksForJson(int argc, char **argv)
{
    for (int i = 1; i < argc && qstrcmp(argv[i], "--") != 0; ++i) {
        if (qstrcmp(argv[i], "--json") == 0)
            return true;
    }
    return false;
}

} // namespace

// Only memory that ran out can throw here, and then ending is right.
int main(int argc, char **argv) // NOLINT(bugprone-exception-escape)
{
    using namespace clustd::daemon;

    clustd::openStandardStreams();
    clustd::holdHarmlessSignals();
    if (!takeGivenEnvironment()) {
        std::fputs("clustd: the environment of another process cannot be read\n", stderr);
        return static_cast<int>(ExitCode::Failed);
    }
    const CommandLine commandLine(commandTable());
    const auto parsed = commandLine.parse(argc, argv);
    if (const auto *answer = std::get_if<Answer>(&parsed)) {
        std::FILE *stream = answer->exitCode == ExitCode::Done ? stdout : stderr;
        std::fputs(qPrintable(answer->text), stream);
        if (answer->error && asksForJson(argc, argv))
            printJsonError(*answer->error);
        return static_cast<int>(answer->exitCode);
    }

    const Arguments &arguments = std::get<Arguments>(parsed);
    setUpLogging();
    selectInstanceOf(arguments.config());
    for (const QString &warning : repeatedOptionWarnings(arguments))
        printNote(warning);
    useBundledPlugins();
    if (!arguments.command().holdsSignals)
        clustd::releaseSignals();
    // Machines reach each other directly, whatever the environment says of the way out.
    QNetworkProxyFactory::setUseSystemConfiguration(false);
    if (arguments.command().runsBeforeApplication)
        return static_cast<int>(
            afterOutput(arguments.command().run(arguments), arguments.isJson()));

    QCoreApplication application(argc, argv);
    QCoreApplication::setApplicationName(QStringLiteral("clustd"));
    QCoreApplication::setApplicationVersion(QStringLiteral(CLUSTD_VERSION));
    return static_cast<int>(afterOutput(arguments.command().run(arguments), arguments.isJson()));
}
