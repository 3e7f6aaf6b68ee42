#include "drivers/network/web_call.h"

#include "util/words.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// What a server said beside its status, where that is a line for people.
QString excerpt(const QString &body)
{
    const QString line = body.trimmed().section(u'\n', 0, 0);
    return line.isEmpty() || line.startsWith(u'<') ? QString() : quoted(line);
}

WebReply judge(
    const SecretFile &secret, const WebCall &web, const HttpAnswer &answer, const QString &server)
{
    const QString text
        = secret.hide(answer.status == 0 ? u"no answer from %1: %2"_s.arg(server, answer.text())
                                         : server + u' ' + answer.text());
    const bool isExpected = web.request.isExpected(answer.status);
    return {answer, text, excerpt(secret.hide(QString::fromUtf8(answer.body))), isExpected,
        !isExpected && (answer.isPassing() || isStatusAmong(answer.status, web.retryOn))};
}

} // namespace

Outcome WebReply::failure() const
{
    return Outcome::failed(answer.status / 100 == 3
            ? text + u"; clustd does not follow redirects: use the target address"_s
            : text,
        excerpt);
}

void call(NetworkTask &task, SecretFile &secret, const WebCall &web,
    const std::function<void(const QString &)> &said)
{
    sendOnce(task, secret, web, [&task, &secret, web, said](const WebReply &reply) {
        said(reply.excerpt.isEmpty() ? reply.text : reply.text + u": "_s + reply.excerpt);
        if (web.isRepeated && reply.mayRetry)
            task.retry(
                reply.text, reply.answer.pause,
                [&task, &secret, web, said] { call(task, secret, web, said); }, reply.excerpt);
        else
            task.finish(reply.isExpected ? Outcome::ok() : reply.failure());
    });
}

void sendOnce(NetworkTask &task, SecretFile &secret, const WebCall &web,
    const std::function<void(const WebReply &)> &then)
{
    Placeholders values = web.values;
    const Result<QByteArray> token = secret.token();
    if (!token) {
        task.finish(Outcome::failed(token.error().text()));
        return;
    }
    values.insert(kSecretPlaceholder.toString(), QString::fromLatin1(*token));
    const HttpRequest filled = web.request.filled(values, web.caFile);
    ask(task, filled, web.most,
        [&task, &secret, web, then, server = serverOf(filled.url),
            isWeb = isWebAddress(filled.url)](HttpAnswer answer) {
            // curl takes any other text for the name of a host, and repeats it.
            if (answer.status == 0 && !isWeb)
                answer.trouble = u"the URL does not begin with http:// or https://"_s;
            const WebReply reply = judge(secret, web, answer, server);
            if (reply.mayRetry)
                task.noteWait(answer.pause, reply.text);
            then(reply);
        });
}

} // namespace clustd::drivers
