#pragma once

#include "serving/control_backend.h"
#include "util/strong_id.h"

#include <QDateTime>
#include <QString>

#include <optional>
#include <string>

/// Words of the election, which has no Qt, as people read them, and answers to them.
namespace clustd::node {

[[nodiscard]] inline QString text(const std::string &value)
{
    return QString::fromStdString(value);
}

[[nodiscard]] inline QString text(const NodeId &id)
{
    return text(id.value());
}

/// When an order ends that holds for so long. Invalid: it holds until it is taken back.
[[nodiscard]] inline QDateTime endOf(std::optional<qint64> forMs)
{
    return forMs ? QDateTime::currentDateTimeUtc().addMSecs(*forMs) : QDateTime();
}

inline void refuse(const serving::Reply &reply, const QString &code, const QString &why)
{
    reply(std::unexpected(wire::ResponseError{code, why, {}}));
}

} // namespace clustd::node
