#include "util/duration_text.h"

#include "util/words.h"

#include <QRegularExpression>

#include <algorithm>
#include <array>
#include <cmath>

namespace clustd {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

struct DurationUnit
{
    QStringView suffix;
    Duration length;
};

constexpr std::array<DurationUnit, 4> kDurationUnits{
    {{u"ms", 1ms}, {u"s", 1s}, {u"m", 1min}, {u"h", 1h}}};
constexpr Duration kParsedDurationMax = 10000h;

} // namespace

Result<Duration> parseDuration(QStringView text)
{
    static const QRegularExpression form(
        u"^\\s*([0-9]{1,12}(?:\\.[0-9]{1,9})?)\\s*(ms|s|m|h|d)?\\s*$"_s);
    const QRegularExpressionMatch match = form.match(text.toString());
    if (!match.hasMatch())
        return fail(ErrorCode::Config, {}, quoted(text.toString()) + u" is not a time"_s,
            u"use a number with ms, s, m, h or d, such as 500ms or 2s"_s);

    // Days are accepted but never printed, because daylight saving time makes them ambiguous.
    Duration unit = match.capturedView(2) == u"d" ? Duration(24h) : Duration(1ms);
    for (const DurationUnit &known : kDurationUnits) {
        if (match.capturedView(2) == known.suffix)
            unit = known.length;
    }
    const double nanoseconds = match.captured(1).toDouble() * static_cast<double>(unit.count());
    if (nanoseconds > static_cast<double>(kParsedDurationMax.count()))
        return fail(ErrorCode::Config, {}, quoted(text.toString()) + u" is longer than 10000h"_s,
            u"use a shorter time"_s);
    return Duration(static_cast<Duration::rep>(std::llround(nanoseconds)));
}

Meaning meaningOf(QStringView text, Duration span, const Unitless &unitless)
{
    const QStringView number = text.trimmed();
    const bool hasUnit = !number.isEmpty() && number.back().isLetter();
    if (hasUnit || span == Duration::zero())
        return Meaning::Clear;
    return span < unitless.forgottenUnitThreshold     ? Meaning::Impossible
        : span < unitless.assumeMillisecondsThreshold ? Meaning::Doubtful
                                                      : Meaning::Clear;
}

QString durationText(Duration span)
{
    // Round before choosing the unit, so that 1.0000001 s prints as "1s" and not as "1000ms".
    span = std::chrono::round<std::chrono::microseconds>(span);
    for (auto unit = kDurationUnits.rbegin(); unit != kDurationUnits.rend(); ++unit) {
        if (span >= unit->length && span % unit->length == Duration::zero())
            return QString::number(span / unit->length) + unit->suffix.toString();
    }
    QString text = QString::number(static_cast<double>(span.count()) / 1e6, 'f', 3);
    while (text.endsWith(u'0'))
        text.chop(1);
    if (text.endsWith(u'.'))
        text.chop(1);
    return text + u"ms"_s;
}

QString readableDuration(std::chrono::duration<double> span)
{
    const qint64 ms = std::llround(std::clamp(span.count(), 0.0, 1e15) * 1000);
    if (ms > 0 && ms < 1000)
        return u"%1 ms"_s.arg(ms);
    if (ms < 10'000)
        return u"%1 s"_s.arg(std::round(static_cast<double>(ms) / 100) / 10);
    const qint64 minutes = ms / 60'000;
    const qint64 hours = minutes / 60;
    if (hours >= 24)
        return u"%1 d %2 h"_s.arg(hours / 24).arg(hours % 24);
    if (hours > 0)
        return u"%1 h %2 min"_s.arg(hours).arg(minutes % 60);
    return minutes > 0 ? u"%1 min"_s.arg(minutes) : u"%1 s"_s.arg(ms / 1000);
}

} // namespace clustd
