#include "util/words.h"

#include "util/escaped_text.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>
#include <vector>

namespace clustd {
namespace {

using namespace Qt::Literals::StringLiterals;

bool isNameLetter(QChar letter)
{
    const char16_t c = letter.unicode();
    return (c >= u'a' && c <= u'z') || (c >= u'A' && c <= u'Z') || (c >= u'0' && c <= u'9')
        || c == u'.' || c == u'_' || c == u'-';
}

// Optimal string alignment: Levenshtein's distance with swaps of neighbours (Damerau 1964).
int distance(const QString &a, const QString &b)
{
    const auto width = static_cast<std::size_t>(b.size()) + 1;
    std::vector<int> beforeLast(width), last(width), row(width);
    for (std::size_t j = 0; j < width; ++j)
        last[j] = static_cast<int>(j);
    for (qsizetype i = 1; i <= a.size(); ++i) {
        row[0] = static_cast<int>(i);
        for (std::size_t j = 1; j < width; ++j) {
            const auto at = static_cast<qsizetype>(j);
            const int change = a[i - 1] == b[at - 1] ? 0 : 1;
            row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + change});
            if (i > 1 && at > 1 && a[i - 1] == b[at - 2] && a[i - 2] == b[at - 1])
                row[j] = std::min(row[j], beforeLast[j - 2] + 1);
        }
        std::swap(beforeLast, last);
        std::swap(last, row);
    }
    return last.back();
}

} // namespace

bool isName(QStringView text)
{
    return !text.isEmpty() && text.size() <= 64
        && std::all_of(text.begin(), text.end(), isNameLetter);
}

bool meansNone(QStringView text)
{
    static constexpr std::array kWords{u"none", u"off", u"no", u"n", u"false", u"null", u"~"};
    return std::any_of(kWords.begin(), kWords.end(),
        [text](QStringView word) { return text.compare(word, Qt::CaseInsensitive) == 0; });
}

QString nearestWord(const QString &word, const QStringList &known)
{
    QString best;
    int bestDistance = std::numeric_limits<int>::max();
    for (const QString &candidate : known) {
        // A prefix of four letters or more counts as near: 'prio' for 'priority'.
        const bool isPrefix = word.size() >= 4 && candidate.startsWith(word, Qt::CaseInsensitive);
        const int edits = distance(word.toLower(), candidate.toLower());
        const int far = isPrefix ? std::min(edits, 1) : edits;
        const auto allowed = static_cast<int>(std::max(word.size(), candidate.size()) + 2) / 3;
        if (far <= allowed && far < bestDistance && far < candidate.size()) {
            best = candidate;
            bestDistance = far;
        }
    }
    return best;
}

bool isBefore(QStringView a, QStringView b)
{
    const auto isDigit = [](QChar c) { return c >= u'0' && c <= u'9'; };
    const auto numberAt = [&isDigit](QStringView text, qsizetype at) {
        qsizetype end = at;
        while (end < text.size() && isDigit(text[end]))
            ++end;
        while (at + 1 < end && text[at] == u'0')
            ++at;
        return std::pair(text.sliced(at, end - at), end);
    };
    qsizetype i = 0;
    qsizetype j = 0;
    while (i < a.size() && j < b.size()) {
        if (isDigit(a[i]) && isDigit(b[j])) {
            const auto [one, afterOne] = numberAt(a, i);
            const auto [other, afterOther] = numberAt(b, j);
            if (one != other)
                return one.size() != other.size() ? one.size() < other.size() : one < other;
            i = afterOne;
            j = afterOther;
        } else if (a[i] != b[j]) {
            return a[i] < b[j];
        } else {
            ++i;
            ++j;
        }
    }
    const bool isEnd = i == a.size() && j == b.size();
    return isEnd ? (a.size() != b.size() ? a.size() < b.size() : a < b) : i == a.size();
}

QString quoted(const QString &text)
{
    return u'\'' + visible(QStringView(text).left(kValueShown))
        + (text.size() > kValueShown ? u"...'"_s : u"'"_s);
}

} // namespace clustd
