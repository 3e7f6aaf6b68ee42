#include "drivers/ocf/ocf_metadata.h"

#include "util/find_by.h"

#include <QRegularExpression>
#include <QXmlStreamReader>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// "20s", "20", "500ms", "2min": a number alone is seconds.
std::optional<Duration> ocfDuration(const QString &text)
{
    static const QRegularExpression form(u"^(\\d{1,9})\\s*([a-z]*)$"_s);
    const QRegularExpressionMatch match = form.match(text.trimmed().toLower());
    if (!match.hasMatch())
        return std::nullopt;
    const qint64 count = match.captured(1).toLongLong();
    const QString unit = match.captured(2);
    if (unit == u"ms" || unit == u"msec")
        return std::chrono::milliseconds(count);
    if (unit == u"m" || unit == u"min")
        return std::chrono::minutes(count);
    if (unit == u"h" || unit == u"hr")
        return std::chrono::hours(count);
    if (unit.isEmpty() || unit == u"s" || unit == u"sec")
        return std::chrono::seconds(count);
    return std::nullopt;
}

bool isYes(QStringView text)
{
    return text == u"1" || text == u"true" || text == u"yes";
}

OcfMetadata::Parameter readParameter(QXmlStreamReader &xml)
{
    OcfMetadata::Parameter parameter;
    parameter.name = xml.attributes().value(u"name"_s).toString();
    parameter.isRequired = isYes(xml.attributes().value(u"required"_s));
    while (xml.readNextStartElement()) {
        if (xml.name() == u"shortdesc") {
            parameter.summary = xml.readElementText().simplified();
            continue;
        }
        if (xml.name() == u"content") {
            parameter.kind = xml.attributes().value(u"type"_s).toString();
            parameter.byDefault = xml.attributes().value(u"default"_s).toString();
        }
        xml.skipCurrentElement();
    }
    return parameter;
}

} // namespace

const OcfMetadata::Parameter *OcfMetadata::parameter(const QString &name) const
{
    return findBy(parameters, &Parameter::name, name);
}

QStringList OcfMetadata::parameterNames() const
{
    QStringList names;
    for (const Parameter &one : parameters)
        names += one.name;
    return names;
}

const OcfMetadata::Action *OcfMetadata::action(const QString &name) const
{
    return findBy(actions, &Action::name, name);
}

bool OcfMetadata::canBePromoted() const
{
    return action(u"promote"_s) != nullptr && action(u"demote"_s) != nullptr;
}

Result<OcfMetadata> parseOcfMetadata(const QByteArray &xml)
{
    OcfMetadata metadata;
    QXmlStreamReader reader(xml);
    if (!reader.readNextStartElement() || reader.name() != u"resource-agent")
        return fail(ErrorCode::Malformed, {}, u"the agent does not provide valid OCF metadata"_s);
    while (reader.readNextStartElement()) {
        if (reader.name() == u"shortdesc") {
            metadata.summary = reader.readElementText().simplified();
        } else if (reader.name() == u"longdesc") {
            metadata.details = reader.readElementText().trimmed();
        } else if (reader.name() == u"parameters") {
            while (reader.readNextStartElement())
                metadata.parameters.push_back(readParameter(reader));
        } else if (reader.name() == u"actions") {
            while (reader.readNextStartElement()) {
                const QXmlStreamAttributes told = reader.attributes();
                metadata.actions.push_back({told.value(u"name"_s).toString(),
                    ocfDuration(told.value(u"timeout"_s).toString()),
                    ocfDuration(told.value(u"interval"_s).toString())});
                reader.skipCurrentElement();
            }
        } else {
            reader.skipCurrentElement();
        }
    }
    if (reader.hasError())
        return fail(ErrorCode::Malformed, {},
            u"the metadata is not valid XML: line %1"_s.arg(reader.lineNumber()));
    return metadata;
}

} // namespace clustd::drivers
