#pragma once

#include "control/control_api.h"
#include "util/instant.h"

#include <QCborMap>
#include <QString>
#include <QStringList>

#include <optional>
#include <vector>

namespace clustd::notify {

/// Why people are notified; scripts see the words of toText().
enum class Occasion { NewMaster, NoMaster, ProtectionLost, ProtectionRegained, Alarm, Test };
/// "new-master", "no-master", "protection-lost", "protection-regained", "alarm", "test".
[[nodiscard]] QString toText(Occasion occasion);

/// One thing that people are to know, or were told.
struct News
{
    Occasion occasion = Occasion::Test;
    QString master = {}; ///< Of NewMaster
    QStringList former
        = {}; ///< Of NewMaster: who was master since people heard of one; may be empty
    std::vector<control::AlarmRow> alarms = {}; ///< Of Alarm and ProtectionLost
    Duration standing{}; ///< For how long it has been so, where that was waited for
    QStringList planned = {}; ///< PlannedWork::machines()
};

/// The detail of an event `notified`: what every machine must know so that nobody is told twice.
[[nodiscard]] QCborMap toDetail(const News &news);
/// Nothing where @p entry is no such event, or was only a test.
[[nodiscard]] std::optional<News> newsOf(const control::EventEntry &entry);

} // namespace clustd::notify
