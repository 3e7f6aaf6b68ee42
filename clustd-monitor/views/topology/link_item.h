#pragma once

#include "common/theme.h"
#include "model/topology_picture.h"

#include <QFont>
#include <QGraphicsItem>

#include <vector>

namespace clustd::monitor {

/// The two directions of one link, as one line: whole where both hear each other, dashed with an
/// arrow where only one does, dotted where none does.
class LinkItem : public QGraphicsItem
{
public:
    LinkItem(const QFont &font, const QPalette &palette);

    /// @param from, to ends of the line at the frames of the machines, in scene units
    /// @param isStrong whether there is room for strong lines
    void setLine(const QPointF &from, const QPointF &to, bool isStrong);
    /// @param isLabelled whether the round trip is written on it; faults always are
    /// @return whether its words came, went or need other room, so that they are to be placed again
    bool setPicture(const LinkPicture &picture, bool isLabelled);
    [[nodiscard]] const LinkPicture &picture() const { return m_picture; }
    void setLook(const QFont &font, const QPalette &palette);

    /// Empty: nothing is to be written on it.
    [[nodiscard]] QSizeF labelSize() const { return m_labelSize; }
    /// Places for it on the line, the best first, in scene units.
    [[nodiscard]] std::vector<QRectF> labelChoices() const;
    /// @param rect empty: there is no room for it
    void setLabelPlace(const QRectF &rect);

    [[nodiscard]] QRectF boundingRect() const override;
    [[nodiscard]] QPainterPath shape() const override;
    void paint(QPainter *painter, const QStyleOptionGraphicsItem *option, QWidget *widget) override;

private:
    [[nodiscard]] QString label() const;
    [[nodiscard]] QSizeF measured() const;
    void paintArrow(QPainter &painter, const QColor &color) const;

    LinkPicture m_picture;
    QFont m_font;
    QPalette m_palette;
    QPointF m_from;
    QPointF m_to;
    bool m_isStrong = true;
    bool m_isLabelled = false;
    QSizeF m_labelSize;
    QRectF m_labelPlace;
};

} // namespace clustd::monitor
