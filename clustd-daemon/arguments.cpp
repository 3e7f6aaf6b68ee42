#include "arguments.h"

#include "config/instance.h"
#include "control/request_limits.h"
#include "output.h"
#include "util/duration_text.h"
#include "util/words.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

Arguments::Arguments(const Command &command, int &argc, char **argv)
    : m_command(&command)
    , m_parser(std::make_shared<QCommandLineParser>())
    , m_argc(&argc)
    , m_argv(argv)
{
}

QString Arguments::config() const
{
    return isSet(u"instance"_s) ? config::Instance(value(u"instance"_s)).file()
                                : value(u"config"_s);
}

Result<std::optional<Duration>> Arguments::duration(
    const QString &option, const Unitless &unitless) const
{
    if (!isSet(option))
        return std::optional<Duration>();
    const Result<Duration> span = parseDuration(value(option));
    if (!span)
        return fail(ErrorCode::Usage, u"--"_s + option, span.error().what, span.error().remedy);
    const Meaning meaning = meaningOf(value(option), *span, unitless);
    const QString what
        = u"%1 without a unit means %2"_s.arg(quoted(value(option)), durationText(*span));
    const QString remedy = u"write %1s for seconds"_s.arg(value(option).trimmed());
    if (meaning == Meaning::Impossible && m_command->name != u"fence") // That must not fail.
        return fail(ErrorCode::Usage, u"--"_s + option, what, remedy);
    if (meaning != Meaning::Clear)
        printNote(u"--%1: %2; %3"_s.arg(option, what, remedy));
    return std::optional<Duration>(*span);
}

Result<std::optional<Duration>> Arguments::durationUpTo(const QString &option, Duration most) const
{
    Result<std::optional<Duration>> span = duration(option);
    if (span && *span && **span > most)
        return fail(ErrorCode::Usage, u"--"_s + option,
            u"%1 is longer than %2"_s.arg(quoted(value(option)), durationText(most)),
            u"use %1 at most"_s.arg(durationText(most)));
    return span;
}

Result<std::optional<QString>> Arguments::reason() const
{
    const QString option = u"reason"_s;
    if (!isSet(option))
        return std::optional<QString>();
    QString text = value(option);
    if (text.size() > control::kReasonLengthMax)
        return fail(ErrorCode::Usage, u"--reason"_s,
            u"the text has %1 characters"_s.arg(text.size()),
            u"use %1 at most"_s.arg(control::kReasonLengthMax));
    return std::optional<QString>(std::move(text));
}

Result<std::optional<Duration>> Arguments::durationAboveZero(const QString &option) const
{
    constexpr std::chrono::seconds kLeast{1};
    Result<std::optional<Duration>> span = duration(option, {kLeast, kLeast});
    if (span && *span && **span < std::chrono::milliseconds(1))
        return fail(ErrorCode::Usage, u"--"_s + option,
            quoted(value(option)) + u" is not a valid waiting time"_s,
            u"use a positive time, such as 30s"_s);
    return span;
}

} // namespace clustd::daemon
