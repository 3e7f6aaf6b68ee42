#include "util/escaped_text.h"

#include "util/control_characters.h"

#include <QStringList>

namespace clustd {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Calls @p take with each letter of @p text and whether it can be shown: one or two units.
template <typename Take> void forEachLetter(QStringView text, Take take)
{
    for (qsizetype i = 0; i < text.size();) {
        const bool isPair
            = text[i].isHighSurrogate() && i + 1 < text.size() && text[i + 1].isLowSurrogate();
        const char32_t letter
            = isPair ? QChar::surrogateToUcs4(text[i], text[i + 1]) : text[i].unicode();
        const qsizetype units = isPair ? 2 : 1;
        // Half of a pair, and what no letter has been given to, prints nothing by itself.
        take(text.mid(i, units), !isObeyed(letter) && QChar::isPrint(letter));
        i += units;
    }
}

} // namespace

QString visible(QStringView text, Tabs tabs)
{
    QString shown;
    shown.reserve(text.size());
    forEachLetter(text, [&](QStringView letter, bool isShown) {
        if (isShown)
            shown += letter;
        else if (letter == u"\n")
            shown += u"\\n"_s;
        else if (letter == u"\t")
            shown += tabs == Tabs::Kept ? u"\t"_s : u"\\t"_s;
        else
            for (const QChar unit : letter)
                shown += u"\\u%1"_s.arg(int(unit.unicode()), 4, 16, QChar(u'0'));
    });
    return shown;
}

QString visibleLines(const QString &text)
{
    QStringList lines = text.split(u'\n');
    for (QString &line : lines)
        line = visible(line, Tabs::Kept);
    return lines.join(u'\n');
}

QString printable(const QString &text)
{
    QString shown;
    shown.reserve(text.size());
    forEachLetter(text, [&shown](QStringView letter, bool isShown) {
        shown += isShown ? letter.toString() : QString(letter.size(), u'·');
    });
    return shown;
}

} // namespace clustd
