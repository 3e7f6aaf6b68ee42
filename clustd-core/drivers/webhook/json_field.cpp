#include "drivers/webhook/json_field.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QStringList>
#include <QVariant>

namespace clustd::drivers {

std::optional<QString> jsonValueAtPath(const QByteArray &json, const QString &path)
{
    const QJsonDocument document = QJsonDocument::fromJson(json);
    if (document.isNull())
        return std::nullopt;
    QJsonValue value
        = document.isArray() ? QJsonValue(document.array()) : QJsonValue(document.object());
    const QStringList steps = path.split(u'.');
    for (const QString &step : steps) {
        bool isIndex = false;
        const int index = step.toInt(&isIndex);
        value
            = isIndex && value.isArray() ? value.toArray().at(index) : value.toObject().value(step);
    }
    return value.isDouble() ? QString::number(value.toInteger()) : value.toVariant().toString();
}

} // namespace clustd::drivers
