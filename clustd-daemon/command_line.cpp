#include "command_line.h"

#include "command_suggestion.h"
#include "control/remedy.h"
#include "util/build_commit.h"
#include "util/escaped_text.h"
#include "util/shell_quoted.h"
#include "util/words.h"
#include "version.h"

#include <QFileInfo>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

const QList<QCommandLineOption> &globalOptions()
{
    static const QList<QCommandLineOption> options{
        {{u"c"_s, u"config"_s},
            u"Use this configuration file (default: $CLUSTD_CONFIG, ./config.yml, "
            u"/etc/clustd/config.yml)."_s,
            u"FILE"_s},
        {{u"i"_s, u"instance"_s},
            u"Select one of several clustd instances on this machine; db stands for "
            u"/etc/clustd/db.yml (default: $CLUSTD_INSTANCE)."_s,
            u"INSTANCE"_s},
        {u"connect"_s, u"Connect to the daemon at this address, e.g. ws://10.0.0.1:3001."_s,
            u"URI"_s},
        {u"token-file"_s, u"Authenticate with the token in this file instead of the secret."_s,
            u"FILE"_s},
        {u"json"_s, u"Print JSON. Notes go to standard error."_s},
        {{u"h"_s, u"help"_s}, u"Show this help."_s},
        {{u"v"_s, u"version"_s}, u"Print the version."_s},
    };
    return options;
}

QStringList optionNames(const QList<QCommandLineOption> &options)
{
    QStringList names;
    for (const QCommandLineOption &option : options) {
        for (const QString &name : option.names()) {
            if (name.size() > 1)
                names += name;
        }
    }
    return names;
}

const QStringList kRemoteOptions{u"connect"_s, u"token-file"_s};

/// Of the command and of all; what makes no sense for @p command is known, to be refused with a
/// reason, and not shown.
QList<QCommandLineOption> optionsOf(const Command &command)
{
    QList<QCommandLineOption> options = command.options;
    for (QCommandLineOption option : globalOptions()) {
        if (command.isLocal && kRemoteOptions.contains(option.names().constFirst()))
            option.setFlags(QCommandLineOption::HiddenFromHelp);
        options += option;
    }
    return options;
}

/// The option whose value is the word behind @p word, or nothing: "--wait", "-c", and "-fc" too.
const QCommandLineOption *awaitsValue(const QString &word, const QList<QCommandLineOption> &options)
{
    const auto find = [&options](const QString &name) -> const QCommandLineOption * {
        for (const QCommandLineOption &option : options) {
            if (option.names().contains(name))
                return &option;
        }
        return nullptr;
    };
    if (word.startsWith(u"--")) {
        const QCommandLineOption *option = find(word.mid(2));
        return option != nullptr && !option->valueName().isEmpty() ? option : nullptr;
    }
    if (!word.startsWith(u'-'))
        return nullptr;
    for (qsizetype i = 1; i < word.size(); ++i) {
        const QCommandLineOption *option = find(word.mid(i, 1));
        if (option == nullptr)
            return nullptr;
        if (!option->valueName().isEmpty()) // What follows in the word is its value already.
            return i + 1 == word.size() ? option : nullptr;
    }
    return nullptr;
}

/// Where the command's name stands in @p words, or -1.
qsizetype commandIndex(const QStringList &words)
{
    for (qsizetype i = 1; i < words.size(); ++i) {
        if (words[i] == u"--")
            return -1;
        if (!words[i].startsWith(u'-'))
            return i;
        if (awaitsValue(words[i], globalOptions()) != nullptr)
            ++i;
    }
    return -1;
}

QString version()
{
    return u"clustd " CLUSTD_VERSION " (%1)\n"_s.arg(QLatin1StringView(buildCommit()));
}

Answer wrongUsage(const QString &what, const QString &remedy)
{
    // Words of the command line stand in it as they were typed.
    return {visible(u"clustd: "_s + what + u"; "_s + remedy) + u'\n', ExitCode::Usage,
        Error{ErrorCode::Usage, {}, what, remedy}};
}

/// @p text in lines of at most 78 letters, as the parser breaks those of the options.
QString wrapped(const QString &text)
{
    constexpr qsizetype kWidth = 78;
    QString lines;
    qsizetype column = 0;
    for (const QString &word : text.split(u' ', Qt::SkipEmptyParts)) {
        const bool fits = column == 0 || column + 1 + word.size() <= kWidth;
        lines += column == 0 ? QString() : QString(fits ? u' ' : u'\n');
        column = (fits && column > 0 ? column + 1 : 0) + word.size();
        lines += word;
    }
    return lines;
}

/// For the last lines of the overview.
QString exitCodesText()
{
    QString text = u"Exit codes:\n"_s;
    for (const ExitMeaning &exit : exitMeanings())
        text += u"  %1  %2\n"_s.arg(static_cast<int>(exit.code)).arg(exit.meaning);
    return text;
}

QString examplesText(const Command &command)
{
    QString text;
    for (const Example &example : command.examples)
        text += u"\n  # %1\n  %2\n"_s.arg(example.purpose, example.commandLine);
    return text.isEmpty() ? text : u"\nExamples:"_s + text;
}

QString helpFor(const Command &command, QCommandLineParser &parser)
{
    parser.setApplicationDescription(wrapped(command.summary + u". "_s + command.details));
    // Without a QCoreApplication the parser does not know what the program is called.
    QString text = parser.helpText();
    // The usage line has said it already.
    if (const qsizetype at = text.indexOf(u"\nArguments:\n"); at >= 0)
        text.truncate(at);
    text.replace(u"<executable_name> [options]"_s, u"clustd %1 [options]"_s.arg(command.name));
    return text + examplesText(command);
}

/// An option whose value was forgotten takes the option behind it for that, which then is not
/// obeyed: `switchover --reason --dry-run`.
std::optional<Answer> swallowedOption(const Command &command, const QStringList &words)
{
    const QList<QCommandLineOption> options = optionsOf(command);
    for (qsizetype i = 1; i + 1 < words.size() && words[i] != u"--"; ++i) {
        const QCommandLineOption *option = awaitsValue(words[i], options);
        if (option == nullptr)
            continue;
        const QString &value = words[++i];
        if (value.size() < 2 || value[0] != u'-' || !(value[1] == u'-' || value[1].isLetter()))
            continue;
        const QString name = u"--"_s + option->names().constLast();
        return wrongUsage(u"%1: %2 needs a value, and %3 looks like an option"_s.arg(
                              command.name, name, quoted(value)),
            u"add the value, or write %1=%2 if that is the value"_s.arg(name, value));
    }
    return std::nullopt;
}

/// What is wrong with the use of @p command, or nothing.
std::optional<Answer> misuse(const Command &command, const QCommandLineParser &parser)
{
    const QString help = u"see clustd %1 --help"_s.arg(command.name);
    const QStringList unknown = parser.unknownOptionNames();
    if (!unknown.isEmpty()) {
        const QString dashes = unknown.first().size() == 1 ? u"-"_s : u"--"_s;
        const QString meant = nearestWord(
            unknown.first(), optionNames(command.options) + optionNames(globalOptions()));
        return wrongUsage(u"%1: unknown option %2%3"_s.arg(command.name, dashes, unknown.first()),
            meant.isEmpty() ? help : u"did you mean --%1?"_s.arg(meant));
    }
    if (QString text = parser.errorText(); !text.isEmpty()) {
        if (text.endsWith(u'.'))
            text.chop(1);
        return wrongUsage(u"%1: %2"_s.arg(command.name, text), help);
    }

    for (const QString &option : kRemoteOptions) {
        if (command.isLocal && parser.isSet(option))
            return wrongUsage(
                u"%1 acts on this machine only and does not take --%2"_s.arg(command.name, option),
                u"run the command on the target machine"_s);
    }

    const QString instance = parser.value(u"instance"_s);
    if (parser.isSet(u"instance"_s) && !isName(instance))
        return wrongUsage(
            u"%1: %2 is not the name of an instance"_s.arg(command.name, quoted(instance)),
            u"use letters, digits, '.', '_' and '-'"_s);
    if (parser.isSet(u"instance"_s) && parser.isSet(u"config"_s))
        return wrongUsage(
            u"%1: --instance and --config both name a file"_s.arg(command.name), u"use only one"_s);

    const QStringList given = parser.positionalArguments();
    if (given.size() < command.argumentsMin)
        return wrongUsage(u"%1: an argument is missing"_s.arg(command.name),
            u"use clustd %1 %2"_s.arg(command.name, command.argumentsSyntax));
    if (given.size() > command.argumentsMax) {
        const QString &extra = given.at(command.argumentsMax);
        // Never advise dropping the argument: without it, the command may act on another machine.
        const bool isTarget = optionNames(command.options).contains(u"to"_s)
            && !parser.isSet(u"to"_s) && isName(extra);
        return wrongUsage(u"%1: unexpected argument %2"_s.arg(command.name, quoted(extra)),
            isTarget ? u"did you mean --to %1?"_s.arg(extra) : help);
    }
    return std::nullopt;
}

} // namespace

const QList<ExitMeaning> &exitMeanings()
{
    static const QList<ExitMeaning> meanings{
        {ExitCode::Done, u"The command succeeded."_s},
        {ExitCode::Failed, u"The command failed."_s},
        {ExitCode::Usage, u"The command line is invalid."_s},
        {ExitCode::Config, u"The configuration is invalid."_s},
        {ExitCode::Unreachable, u"The daemon cannot be reached."_s},
        {ExitCode::Forbidden, u"Permission was denied."_s},
        {ExitCode::NoMaster,
            u"There is no master or no quorum, the service is not working, or the host is not ready."_s},
        {ExitCode::TimedOut, u"The command timed out or did not finish."_s},
        {ExitCode::Degraded,
            u"The cluster needs attention (only with status --exit-code and whatif)."_s},
    };
    return meanings;
}

QList<QCommandLineOption> shownOptions(const Command &command)
{
    QList<QCommandLineOption> options = optionsOf(command);
    options.removeIf([](const QCommandLineOption &option) {
        return option.flags().testFlag(QCommandLineOption::HiddenFromHelp);
    });
    return options;
}

QStringList repeatedOptionWarnings(const Arguments &arguments)
{
    QStringList warnings;
    for (const QCommandLineOption &option : optionsOf(arguments.command())) {
        const QString name = option.names().constLast();
        if (!option.valueName().isEmpty() && arguments.values(name).size() > 1
            && !arguments.command().repeatableOptions.contains(name))
            warnings
                += u"warning: --%1 is given more than once; only the last value, %2, is used"_s.arg(
                    name, quoted(arguments.value(name)));
    }
    return warnings;
}

CommandLine::CommandLine(const std::vector<Command> &commands)
    : m_commands(commands)
{
}

std::variant<Arguments, Answer> CommandLine::parse(int &argc, char **argv) const
{
    QStringList words;
    words.reserve(argc);
    for (int i = 0; i < argc; ++i)
        words += QString::fromLocal8Bit(argv[i]);
    if (words.isEmpty())
        words += u"clustd"_s;

    const qsizetype at = commandIndex(words);
    QString name = at < 0 ? u"run"_s : words.takeAt(at);
    if (name == u"help") {
        const qsizetype next = commandIndex(words);
        if (next < 0)
            return Answer{overview(), ExitCode::Done};
        name = words.takeAt(next);
        words = {words.first(), u"--help"_s};
    }
    const bool isBare = at < 0;
    const Command *command = find(name);
    if (command == nullptr)
        return isBare ? Answer{overview(), ExitCode::Usage} : unknownCommand(name, words);
    if (const std::optional<Answer> answer = swallowedOption(*command, words))
        return *answer;

    Arguments arguments(*command, argc, argv);
    QCommandLineParser &parser = *arguments.m_parser;
    parser.setSingleDashWordOptionMode(QCommandLineParser::ParseAsCompactedShortOptions);
    if (!command->argumentsSyntax.isEmpty())
        parser.addPositionalArgument(
            u"arguments"_s, command->argumentsSyntax, command->argumentsSyntax);
    parser.addOptions(optionsOf(*command));
    const bool isUnderstood = parser.parse(words);
    if (isBare && parser.isSet(u"help"_s))
        return Answer{overview(), ExitCode::Done};
    if (parser.isSet(u"version"_s))
        return Answer{version(), ExitCode::Done};
    if (isUnderstood && parser.isSet(u"help"_s))
        return Answer{helpFor(*command, parser), ExitCode::Done};
    if (const std::optional<Answer> answer = misuse(*command, parser))
        return *answer;
    return arguments;
}

const Command *CommandLine::find(const QString &name) const
{
    for (const Command &command : m_commands) {
        if (command.name == name)
            return &command;
    }
    return nullptr;
}

QString CommandLine::overview() const
{
    QString text = u"Usage: clustd [COMMAND] [options]\n"
                   "Runs a service on one machine of a cluster and fails over automatically.\n"_s;
    QString group;
    for (const Command &command : m_commands) {
        if (command.group != group) {
            group = command.group;
            text += u"\n%1:\n"_s.arg(group);
        }
        text += u"  %1 %2\n"_s.arg(command.name, -12).arg(command.summary);
    }
    const QString options
        = wrapped(u"Run 'clustd COMMAND --help' for the options and examples of a command. Every "
                  u"command accepts --config FILE or --instance NAME, and --json. Commands that "
                  u"can query another machine also accept --connect URI and --token-file FILE. Run "
                  u"'clustd --version' to print the version."_s);
    const QString environment
        = u"Environment:\n"
          "  CLUSTD_CONFIG  The configuration file, if --config does not name one\n"
          "  DEBUG          The debug categories to log, such as clustd:* for all\n"_s;
    return text + u'\n' + options + u"\n\n"_s + environment + u'\n' + exitCodesText();
}

Answer CommandLine::unknownCommand(const QString &word, const QStringList &otherWords) const
{
    if (QFileInfo(word).isFile())
        return wrongUsage(quoted(word) + u" is a file, not a command"_s,
            u"use clustd run --config %1"_s.arg(shellQuoted(word)));
    QStringList names;
    names.reserve(static_cast<qsizetype>(m_commands.size()));
    for (const Command &command : m_commands)
        names += command.name;
    QCommandLineParser parser;
    parser.addOptions(globalOptions());
    parser.parse(otherWords); // Unknown options do not matter here.
    const QString instance = parser.isSet(u"instance"_s) ? parser.value(u"instance"_s)
                                                         : qEnvironmentVariable("CLUSTD_INSTANCE");
    return wrongUsage(u"unknown command "_s + quoted(word),
        control::forInstance(
            suggestCommand(word, names), instance == u"config" ? QString() : instance));
}

} // namespace clustd::daemon
