#include "control/remedy.h"

#include "util/words.h"

#include <QRegularExpression>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

QString forInstance(QString text, const QString &instance)
{
    // The name may come from another machine, and people paste the result into a shell.
    if (instance.isEmpty() || !isName(instance))
        return text;
    static const QRegularExpression command(
        uR"(((?:'|&& )(?:sudo )?clustd)(?= [a-z])(?! maintenance o\w+ --all)(?![^'\n]* (?:-i|--instance|--config|--connect)[ =']))"_s);
    static const QRegularExpression unit(
        uR"(((?:journalctl -u|systemctl [a-z-]+(?: --now)?) clustd)(?![\w@-]))"_s);
    return text.replace(command, u"\\1 -i "_s + instance).replace(unit, u"\\1@"_s + instance);
}

AlarmMessage forInstance(const AlarmMessage &message, const QString &instance)
{
    return {forInstance(message.fact, instance), forInstance(message.remedy, instance),
        message.drivers};
}

QString asSentence(QString clause)
{
    if (clause.isEmpty())
        return clause;
    if (!clause.startsWith(u"clustd"))
        clause[0] = clause.at(0).toUpper();
    if (clause.endsWith(u'.') || clause.endsWith(u'。'))
        return clause;
    return clause + (clause.back().script() == QChar::Script_Han ? u'。' : u'.');
}

} // namespace clustd::control
