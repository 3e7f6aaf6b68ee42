#include "topology/link_item.h"

#include "topology/machine_words.h"

#include <QCoreApplication>
#include <QFontMetricsF>
#include <QLocale>
#include <QPainter>
#include <QPainterPath>
#include <QPainterPathStroker>

#include <algorithm>
#include <cmath>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

struct Words
{
    Q_DECLARE_TR_FUNCTIONS(clustd::monitor::LinkItem)
};

} // namespace

LinkItem::LinkItem(const QFont &font, const QPalette &palette)
    : m_palette(palette)
{
    setLook(font, palette);
    setZValue(0);
}

void LinkItem::setLine(const QPointF &from, const QPointF &to, bool isStrong)
{
    if (from == m_from && to == m_to && isStrong == m_isStrong)
        return;
    prepareGeometryChange();
    m_from = from;
    m_to = to;
    m_isStrong = isStrong;
}

bool LinkItem::setPicture(const LinkPicture &picture, bool isLabelled)
{
    if (picture == m_picture && isLabelled == m_isLabelled)
        return false;
    const bool wasLossy = m_picture.lossPpm >= kLossShownPpm;
    const bool isOtherLine = picture.a != m_picture.a || picture.b != m_picture.b
        || picture.kind != m_picture.kind || picture.isOfLost != m_picture.isOfLost
        || picture.isOfMaster != m_picture.isOfMaster
        || (picture.lossPpm >= kLossShownPpm) != wasLossy;
    const QSizeF before = m_labelSize;
    m_picture = picture;
    m_isLabelled = isLabelled;
    m_labelSize = measured();
    // Faults lie above what is well.
    setZValue(picture.kind == LinkKind::Up ? (picture.isOfMaster ? 0.2 : 0) : 1);
    setToolTip(plainTip(label().isEmpty() ? u"%1 – %2"_s.arg(picture.a, picture.b)
                                          : u"%1 – %2: %3"_s.arg(picture.a, picture.b, label())));
    // A round trip that nobody reads is no reason to paint half of the picture again.
    if (isOtherLine)
        update();
    else if (!m_labelPlace.isEmpty())
        update(m_labelPlace);
    return m_labelSize != before;
}

void LinkItem::setLook(const QFont &font, const QPalette &palette)
{
    prepareGeometryChange();
    m_font = readable(font, 0.85);
    m_palette = palette;
    m_labelSize = measured();
    update();
}

QString LinkItem::label() const
{
    switch (m_picture.kind) {
    case LinkKind::Up: {
        if (m_picture.rttUs <= 0)
            return {};
        QString text = rttWords(m_picture.rttUs);
        if (m_picture.lossPpm >= kLossShownPpm)
            text += Words::tr(", %1 % lost")
                        .arg(QLocale().toString(double(m_picture.lossPpm) / 10'000.0, 'f', 1));
        return text;
    }
    case LinkKind::Suspect:
        return Words::tr("suspect: silent for a moment");
    case LinkKind::OneWay:
        return Words::tr("one way: %1 does not hear %2").arg(m_picture.b, m_picture.a);
    case LinkKind::Down:
        return Words::tr("down");
    }
    return {};
}

QSizeF LinkItem::measured() const
{
    const bool isShown = m_picture.kind == LinkKind::OneWay || m_picture.kind == LinkKind::Suspect
        || (m_isLabelled && m_picture.kind == LinkKind::Up);
    const QString text = isShown ? label() : QString();
    if (text.isEmpty())
        return {};
    // The same for all usual round trips, so that the words stay where they are.
    const QFontMetricsF metrics(m_font);
    const double width
        = std::max(metrics.horizontalAdvance(text), metrics.horizontalAdvance(u"00.00 ms"_s));
    return {std::ceil(width / 8) * 8 + metrics.height() * 0.6, metrics.height() * 1.2};
}

std::vector<QRectF> LinkItem::labelChoices() const
{
    std::vector<QRectF> choices;
    // Off the middle, where all lines of a ring cross.
    for (const double share : {0.42, 0.56, 0.34, 0.66, 0.27, 0.73, 0.5}) {
        const QPointF middle = m_from * (1 - share) + m_to * share;
        choices.emplace_back(
            middle - QPointF(m_labelSize.width() / 2, m_labelSize.height() / 2), m_labelSize);
    }
    return choices;
}

void LinkItem::setLabelPlace(const QRectF &rect)
{
    if (rect == m_labelPlace)
        return;
    prepareGeometryChange();
    m_labelPlace = rect;
    update();
}

QRectF LinkItem::boundingRect() const
{
    return QRectF(m_from, m_to).normalized().adjusted(-12, -12, 12, 12).united(m_labelPlace);
}

QPainterPath LinkItem::shape() const
{
    QPainterPath line(m_from);
    line.lineTo(m_to);
    QPainterPathStroker stroker;
    stroker.setWidth(10);
    return stroker.createStroke(line);
}

void LinkItem::paint(QPainter *painter, const QStyleOptionGraphicsItem *, QWidget *)
{
    painter->setRenderHint(QPainter::Antialiasing);
    Tone tone = Tone::Good;
    QPen pen;
    switch (m_picture.kind) {
    case LinkKind::Up:
        tone = m_picture.lossPpm >= kLossShownPpm ? Tone::Warning : Tone::Good;
        pen.setWidthF(!m_picture.isOfMaster ? 1.1 : m_isStrong ? 2.4 : 1.5);
        break;
    case LinkKind::Suspect:
        tone = Tone::Warning;
        pen.setWidthF(2);
        pen.setDashPattern({6, 3});
        break;
    case LinkKind::OneWay:
        tone = Tone::Warning;
        pen.setWidthF(2.2);
        pen.setDashPattern({5, 3});
        break;
    case LinkKind::Down:
        tone = Tone::Bad;
        pen.setWidthF(m_picture.isOfLost ? 1.1 : 1.6);
        pen.setDashPattern({1.5, 3.5});
        break;
    }
    QColor color = toneColor(tone, m_palette);
    if (m_picture.isOfLost || (m_picture.kind == LinkKind::Up && !m_picture.isOfMaster))
        color.setAlphaF(0.45F);
    pen.setColor(color);
    pen.setCapStyle(Qt::RoundCap);
    painter->setPen(pen);
    painter->drawLine(m_from, m_to);

    if (m_picture.kind == LinkKind::OneWay)
        paintArrow(*painter, color);
    if (m_labelPlace.isEmpty())
        return;
    const double corner = m_labelPlace.height() / 3;
    painter->setPen(Qt::NoPen);
    painter->setBrush(toneColor(Tone::Surface, m_palette));
    painter->drawRoundedRect(m_labelPlace, corner, corner);
    painter->setFont(m_font);
    painter->setPen(toneColor(m_picture.kind == LinkKind::Up ? Tone::Muted : tone, m_palette));
    painter->drawText(m_labelPlace, Qt::AlignCenter, label());
}

/// Words still go from b, which is heard, to a, which hears.
void LinkItem::paintArrow(QPainter &painter, const QColor &color) const
{
    const QPointF along = m_from - m_to;
    const double length = std::hypot(along.x(), along.y());
    if (length <= 1)
        return;
    const QPointF unit = along / length;
    const QPointF across(-unit.y(), unit.x());
    QPainterPath head(m_from);
    head.lineTo(m_from - unit * 11 + across * 5);
    head.lineTo(m_from - unit * 11 - across * 5);
    head.closeSubpath();
    painter.fillPath(head, color);
}

} // namespace clustd::monitor
