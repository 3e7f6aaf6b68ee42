#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/text_table.h"
#include "control/link_pages.h"
#include "output.h"
#include "util/words.h"

#include <QJsonArray>

#include <algorithm>
#include <set>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using control::LinkRow;

QString cell(const std::vector<LinkRow> &links, const QString &from, const QString &to)
{
    if (from == to)
        return u"."_s;
    const auto link = std::find_if(links.begin(), links.end(),
        [&](const LinkRow &row) { return row.from == from && row.to == to; });
    if (link == links.end())
        return u"?"_s;
    if (link->state != u"up" && link->state != u"suspect")
        return link->state;
    QString text
        = link->rttUs > 0 ? u"%1 ms"_s.arg(double(link->rttUs) / 1000.0, 0, 'f', 2) : link->state;
    if (link->state == u"suspect")
        text += u" suspect"_s;
    if (link->lossPpm > 0)
        text += u" %1 % lost"_s.arg(double(link->lossPpm) / 10000.0, 0, 'f', 1);
    return text;
}

struct AsPeopleCount
{
    bool operator()(const QString &a, const QString &b) const { return isBefore(a, b); }
};

QString matrix(const std::vector<LinkRow> &links)
{
    std::set<QString, AsPeopleCount> machines;
    std::set<QString, AsPeopleCount> heard;
    for (const LinkRow &link : links) {
        machines.insert(link.from);
        heard.insert(link.to);
    }
    // Machines hear each other; to etcd the way leads in one direction.
    if (std::any_of(heard.begin(), heard.end(),
            [&machines](const QString &to) { return machines.contains(to); })) {
        heard.insert(machines.begin(), machines.end());
        machines = heard;
    }
    QStringList head{u"FROM \\ TO"_s};
    for (const QString &to : heard)
        head << (to.isEmpty() ? u"(not seen yet)"_s : to);
    std::vector<QStringList> rows{head};
    for (const QString &from : machines) {
        if (from.isEmpty())
            continue;
        QStringList row{from};
        for (const QString &to : heard)
            row << cell(links, from, to);
        rows.push_back(row);
    }
    return textTable(rows);
}

ExitCode executeLinks(const Arguments &arguments)
{
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    std::vector<LinkRow> links;
    QCborMap params;
    for (;;) {
        const ControlSession::Answer answer = (*session)->request(u"get_links"_s, params);
        if (!answer)
            return reportRefusal(arguments, answer.error(), (*session)->where());
        const Result<QString> next = control::takeLinks(*answer, links);
        if (!next)
            return report(next.error(), arguments);
        if (next->isEmpty())
            break;
        params = {{u"after"_s, *next}};
    }
    QJsonArray json;
    for (const LinkRow &row : links)
        json.append(control::toJson(row));
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"links"_s, json}});
    else if (links.empty())
        printOut(u"no links: this machine has not seen any other\n"_s);
    else
        printOut(matrix(links));
    return ExitCode::Done;
}

} // namespace

Command linksCommand()
{
    return {.name = u"links"_s,
        .summary = u"Show round-trip times and packet loss between the machines"_s,
        .details
        = u"Each row shows what one machine reports about its links to the other machines, "
          u"so you can see each direction separately. A '?' means that the machine has not "
          u"reported a value."_s,
        .run = executeLinks};
}

} // namespace clustd::daemon
