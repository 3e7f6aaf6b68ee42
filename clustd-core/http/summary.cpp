#include "http/summary.h"

#include "control/diagnosis.h"
#include "control/event_text.h"
#include "control/machine_health.h"
#include "control/service_facts.h"
#include "control/status_text.h"
#include "control/story_builder.h"
#include "control/verdict.h"
#include "util/escaped_text.h"

#include <QDateTime>
#include <QJsonDocument>
#include <QJsonObject>

namespace clustd::http {

using namespace Qt::Literals::StringLiterals;

namespace {

QString statusSeverityName(control::Verdict verdict)
{
    return verdict == control::Verdict::Ok      ? u"good"_s
        : verdict < control::Verdict::NotServed ? u"warning"_s
                                                : u"bad"_s;
}

} // namespace

QJsonArray lastStories(std::vector<control::EventEntry> entries)
{
    constexpr qsizetype kIncidentsMax = 10;
    control::sortByTime(entries);
    control::StoryBuilder builder;
    for (const control::EventEntry &entry : entries)
        builder.add(control::timelineEvent(entry));
    QJsonArray incidents;
    for (std::size_t i = entries.size(); i-- > 0 && incidents.size() < kIncidentsMax;) {
        const control::Story *incident = builder.storyOf(i);
        if (incident != nullptr && incident->events.front() == i)
            incidents.append(QJsonObject{{u"time"_s, entries[i].time},
                {u"text"_s, printable(control::storyText(*incident))}});
        // Until a client outage ends, its verdict may be its only event, and so forms no story.
        if (incident == nullptr && entries[i].detail.contains(u"unserved_ms"_s))
            incidents.append(QJsonObject{{u"time"_s, entries[i].time},
                {u"text"_s, printable(control::eventText(entries[i]))}});
    }
    return incidents;
}

std::string summaryText(const control::ClusterStatus &status, const QJsonArray &incidents)
{
    const control::ClusterStatus shown = control::withholdOutput(control::normalized(status));
    const control::Diagnosis diagnosis = control::diagnose(shown);
    const control::Problem *worst = diagnosis.worst();
    QJsonObject roles;
    QJsonObject health;
    for (const control::NodeRow &node : shown.nodes) {
        health.insert(node.id, control::toText(control::healthOf(node, diagnosis)));
        if (const QString role = control::dataRoleText(node); !role.isEmpty())
            roles.insert(node.id, role);
    }
    const QJsonObject summary{{u"schema"_s, control::kSchema},
        {u"line"_s, control::statusLine(shown, QDateTime::currentDateTimeUtc())},
        {u"tone"_s, statusSeverityName(diagnosis.verdict)},
        {u"remedy"_s, worst ? printable(worst->remedy) : QString()},
        {u"service"_s, printable(control::serviceText(shown))}, {u"data_roles"_s, roles},
        {u"health"_s, health}, {u"stories"_s, incidents}, {u"cluster"_s, control::toJson(shown)}};
    return QJsonDocument(summary).toJson(QJsonDocument::Compact).toStdString();
}

} // namespace clustd::http
