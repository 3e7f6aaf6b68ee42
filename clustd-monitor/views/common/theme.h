#pragma once

#include "control/machine_health.h"
#include "model/event_weight.h"
#include "model/replay.h"

#include <QColor>
#include <QFont>
#include <QIcon>
#include <QPalette>
#include <QPixmap>
#include <QString>

#include <cstdint>

class QStyleOptionViewItem;
class QWidget;

/// Colours, icons and words that all views share. Colour is never the only sign: each state has a
/// word and an icon too. Thread: the GUI's.
namespace clustd::monitor {

/// What a colour means. The values follow the desktop's palette, light or dark.
enum class Tone {
    Text,
    Muted, ///< Text of less weight
    Line, ///< Frames and grids
    Surface, ///< Cards, on Window
    Window,
    Accent, ///< Chosen, or to be clicked
    Good,
    Warning,
    Bad,
    Master, ///< Blue, because amber and red are reserved for trouble
    Off ///< Known to be away: maintenance, observers
};

/// One lost ping in a thousand is worth a look.
inline constexpr std::int64_t kLossShownPpm = 1000;

/// Dark where the palette's window is darker than its text.
[[nodiscard]] bool isDark(const QPalette &palette);
[[nodiscard]] QColor toneColor(Tone tone, const QPalette &palette);
/// The same, faint, for behind a text.
[[nodiscard]] QColor toneWash(Tone tone, const QPalette &palette);
/// Blends two colours. @p share is the weight of @p b, from 0 to 1.
[[nodiscard]] QColor mixed(const QColor &a, const QColor &b, double share);
/// Paints the background of a table cell that is selected or under the pointer.
void paintCellHighlight(QPainter *painter, const QStyleOptionViewItem &option);

[[nodiscard]] Tone toneOf(control::Verdict verdict);
[[nodiscard]] Tone toneOf(control::Problem::Level level);
[[nodiscard]] Tone toneOf(EventWeight weight);
[[nodiscard]] Tone toneOf(LaneState state);
/// `state` of a machine, as in the status.
[[nodiscard]] Tone toneOfState(const QString &state);
/// The same, but a machine that is not healthy is not shown as good.
[[nodiscard]] Tone toneOf(const control::NodeRow &node, control::MachineHealth health);
[[nodiscard]] Tone toneOf(control::MachineHealth health);
/// `state` of a link.
[[nodiscard]] Tone toneOfLink(const QString &state);

/// Translated words.
[[nodiscard]] QString verdictWord(const control::Diagnosis &diagnosis);
[[nodiscard]] QString stateWord(const QString &state);
[[nodiscard]] QString roleWord(const QString &role);
[[nodiscard]] QString linkWord(const QString &state);
[[nodiscard]] QString laneWord(LaneState state);
[[nodiscard]] QString driverWord(const QString &state);
[[nodiscard]] QString electionWord(const QString &election);

[[nodiscard]] QFont scaledFont(QFont font, double factor);

/// Of a label's words.
void setTextColor(QWidget *widget, const QColor &color);

/// An SVG of resources/icons in the colour of @p tone: "crown", "check", "warning", "cross",
/// "pause", "wrench", "link", "bolt", "clock", "eye", "lock", "unlock", "search", "plus", "swap",
/// "play", "witness", "standby", "cluster".
[[nodiscard]] QPixmap icon(
    const QString &name, Tone tone, const QPalette &palette, int size, double devicePixelRatio);
/// The icon on a rounded square in the faint colour of @p tone; @p size of the whole.
[[nodiscard]] QPixmap signTile(
    const QString &name, Tone tone, const QPalette &palette, int size, double devicePixelRatio);
[[nodiscard]] QIcon buttonIcon(const QString &name, const QPalette &palette);
[[nodiscard]] QString iconOf(control::Verdict verdict);
[[nodiscard]] QString iconOfState(const QString &state);
[[nodiscard]] QString iconOf(const control::NodeRow &node, control::MachineHealth health);
[[nodiscard]] QString iconOf(EventKind kind);

/// Other people's words, printable, which may break within a long one.
[[nodiscard]] QString wrappable(const QString &text);
/// Other people's words as a tool tip, which takes for markup what looks like it.
[[nodiscard]] QString plainTip(const QString &text);
/// At most @p max letters, the last an ellipsis where more are left out.
[[nodiscard]] QString shortened(const QString &text, qsizetype max);

/// "12 d 3 h", "31 min 12 s", "0.8 s": two units, for @p ms milliseconds.
[[nodiscard]] QString spanWords(qint64 ms);
/// "0.31 ms"; "-" for what was not measured.
[[nodiscard]] QString rttWords(qint64 rttUs);
/// Local time of day with milliseconds; with the date where that is not today's.
[[nodiscard]] QString timeWords(qint64 timeMs, qint64 nowMs);

} // namespace clustd::monitor
