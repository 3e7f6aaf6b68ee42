#include "timeline/event_cells.h"

#include "common/theme.h"
#include "model/event_model.h"
#include "model/short_names.h"

#include <QFontDatabase>
#include <QPainter>

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

Tone toneOfEvent(const QModelIndex &index)
{
    const auto kind = static_cast<EventKind>(index.data(EventModel::KindRole).toInt());
    if (kind == EventKind::Active)
        return Tone::Master;
    const auto weight = static_cast<EventWeight>(index.data(EventModel::WeightRole).toInt());
    // Blue is the master's; of what is only worth knowing there is too much for a colour.
    return weight == EventWeight::Notable && groupOf(kind) != EventGroup::Mastership
        ? Tone::Text
        : toneOf(weight);
}

EventModel::Place placeOf(const QModelIndex &index)
{
    return static_cast<EventModel::Place>(index.data(EventModel::PlaceRole).toInt());
}

QString wordsOf(const QModelIndex &index)
{
    QString text = index.data(Qt::DisplayRole).toString();
    const auto *model = qobject_cast<const EventModel *>(index.model());
    if (model == nullptr || model->store() == nullptr)
        return text;
    const QStringList &machines = model->store()->nodes();
    // This column is narrow, so it uses the names of the lanes above it.
    if (index.column() == EventModel::Machine)
        return shortNames(machines).value(text, text);
    return index.column() == EventModel::What ? withShortNames(text, machines) : text;
}

bool isStory(const QModelIndex &index)
{
    const EventModel::Place place = placeOf(index);
    return place == EventModel::Place::Story || place == EventModel::Place::Unfolded;
}

/// Before the name: room for the sign that unfolds, and within a story a little more.
int indentOf(const QModelIndex &index, int em)
{
    return placeOf(index) == EventModel::Place::InStory ? em * 2 : em;
}

QFont fontOf(const QFont &base, int column)
{
    if (column == EventModel::Time) {
        QFont fixed = QFontDatabase::systemFont(QFontDatabase::FixedFont);
        fixed.setPointSizeF(base.pointSizeF() * 0.92);
        return fixed;
    }
    QFont font = base;
    font.setBold(column == EventModel::Machine);
    return font;
}

Tone toneOfCell(const QModelIndex &index)
{
    switch (index.column()) {
    case EventModel::Time:
    case EventModel::Term:
        return Tone::Muted;
    case EventModel::Name:
        return toneOfEvent(index);
    case EventModel::Why:
        return Tone::Accent;
    default:
        return Tone::Text;
    }
}

} // namespace

int EventCells::rowHeight(const QFont &font)
{
    return QFontMetrics(font).height() * 16 / 10;
}

int EventCells::timeWidth(const QFont &font)
{
    const QFontMetrics metrics(fontOf(font, EventModel::Time));
    return metrics.horizontalAdvance(u"0000-00-00 00:00:00.000"_s)
        + QFontMetrics(font).height() * 3 / 2;
}

void EventCells::paint(
    QPainter *painter, const QStyleOptionViewItem &option, const QModelIndex &index) const
{
    const QPalette &palette = option.palette;
    const int em = QFontMetrics(option.font).height();
    painter->save();
    painter->setRenderHint(QPainter::Antialiasing);
    const bool isHovered = option.state.testFlag(QStyle::State_MouseOver);
    paintCellHighlight(painter, option);

    QRect place = option.rect.adjusted(
        index.column() == EventModel::Time ? em * 3 / 4 : em / 2, 0, -em / 2, 0);
    if (index.column() == EventModel::Name) {
        const auto kind = static_cast<EventKind>(index.data(EventModel::KindRole).toInt());
        const int size = em * 8 / 10;
        if (isStory(index)) {
            const bool isUnfolded = placeOf(index) == EventModel::Place::Unfolded;
            painter->setPen(toneColor(Tone::Muted, palette));
            painter->drawText(
                place, Qt::AlignVCenter | Qt::AlignLeft, isUnfolded ? u"▾"_s : u"▸"_s);
        }
        place.setLeft(place.left() + indentOf(index, em));
        painter->drawPixmap(QPoint(place.left(), place.center().y() - size / 2 + 1),
            icon(iconOf(kind), toneOfEvent(index), palette, size,
                painter->device()->devicePixelRatioF()));
        place.setLeft(place.left() + size + em / 3);
    }
    QFont font = fontOf(option.font, index.column());
    font.setUnderline(index.column() == EventModel::Why && isHovered);
    font.setBold(font.bold() || (index.column() == EventModel::What && isStory(index)));
    painter->setFont(font);
    painter->setPen(toneColor(toneOfCell(index), palette));
    const auto alignment = static_cast<Qt::Alignment>(index.data(Qt::TextAlignmentRole).toInt());
    painter->drawText(place, static_cast<int>(alignment) | Qt::TextSingleLine,
        QFontMetrics(font).elidedText(wordsOf(index),
            // Names of machines differ at either end.
            index.column() == EventModel::Machine ? Qt::ElideMiddle : Qt::ElideRight,
            place.width()));
    painter->setPen(QPen(toneColor(Tone::Line, palette), 0));
    painter->drawLine(option.rect.bottomLeft(), option.rect.bottomRight());
    painter->restore();
}

QSize EventCells::sizeHint(const QStyleOptionViewItem &option, const QModelIndex &index) const
{
    const QFontMetrics metrics(fontOf(option.font, index.column()));
    const int em = QFontMetrics(option.font).height();
    const int sign
        = index.column() == EventModel::Name ? em * 8 / 10 + em / 3 + indentOf(index, em) : 0;
    const int width = metrics.horizontalAdvance(index.data(Qt::DisplayRole).toString());
    return {width + sign + em * 3 / 2, rowHeight(option.font)};
}

} // namespace clustd::monitor
