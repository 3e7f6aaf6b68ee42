#pragma once

#include "notify/occasion.h"

#include <QDateTime>

#include <deque>

namespace clustd::notify {

/// What is sent, in words for people. Never with what programs of a driver printed, which may hold
/// a password.
struct Notification
{
    Occasion occasion = Occasion::Test;
    QString subject; ///< One line: who, what, since when, what to do
    QString text; ///< The line again, then what `clustd status` and `clustd events` say
    QString cluster;
    QString node; ///< Who sends it
    QString master; ///< Empty: there is none
    QString previousMaster = {}; ///< Of a new master: whom it has replaced; empty: nobody is known
    std::uint64_t term = 0;
};

/// @param events of the timeline, in any order. Thread: any.
[[nodiscard]] Notification compose(const News &news, const control::ClusterStatus &status,
    const std::deque<control::EventEntry> &events, const QDateTime &now);

/// What compose() makes stays as it is; of anything else, as much as people can be sent, and
/// nothing that a terminal or a mail program would obey. Thread: any.
[[nodiscard]] Notification restrained(Notification notification);

} // namespace clustd::notify
