#pragma once

#include "common/theme.h"
#include "model/topology_picture.h"
#include "topology/machine_words.h"
#include "topology/ring.h"

#include <QFont>
#include <QGraphicsObject>

namespace clustd::monitor {

/// One machine: its shape says its role, frame and word its state; crowned and ringed by its lease
/// when it is master. Name and state stand inside of a large one and outside of a small one. Paints
/// itself again only when something of it changed.
class MachineItem : public QGraphicsObject
{
    Q_OBJECT
public:
    MachineItem(const QFont &font, const QPalette &palette);

    /// @param name as it is written here; may be shorter than the machine's
    void setPicture(const MachinePicture &picture, const QString &name);
    [[nodiscard]] const MachinePicture &picture() const { return m_picture; }
    /// @param share what is left of the lease, 0 to 1; negative: not known
    /// @return whether words came or went, so that they are to be placed again
    bool setLease(double share, const QString &words);
    void setChosen(bool isChosen);
    void setLook(const QFont &font, const QPalette &palette);
    /// How large it is, and where its words stand.
    void setForm(const Ring &ring);

    /// How many lines are to stand beside it, the name of a small machine among them.
    [[nodiscard]] std::size_t lineCount() const { return m_lines.size(); }
    /// Sizes of the @p count most important of them, in the order in which they are read.
    [[nodiscard]] std::vector<QSizeF> lineSizes(std::size_t count) const;
    /// Where these stand, in scene units; the others are not shown.
    void setLinePlaces(const std::vector<QRectF> &places);
    /// The heavier, the sooner it is given room.
    [[nodiscard]] int weight() const;

    /// Distance from the middle to the frame in the direction of @p unit, in scene units.
    [[nodiscard]] double reach(const QPointF &unit) const;
    [[nodiscard]] double radius() const { return m_radius; }
    /// Machine, ring and crown, in scene units.
    [[nodiscard]] QRectF frameRect() const;

    [[nodiscard]] QRectF boundingRect() const override;
    [[nodiscard]] QPainterPath shape() const override;
    void paint(QPainter *painter, const QStyleOptionGraphicsItem *option, QWidget *widget) override;
    enum { Type = UserType + 1 };
    [[nodiscard]] int type() const override { return Type; }

Q_SIGNALS:
    void pressed(const QString &id);

protected:
    void mousePressEvent(QGraphicsSceneMouseEvent *event) override;

private:
    void collectLines();
    void describe();
    [[nodiscard]] std::vector<std::size_t> heaviest(std::size_t count) const;
    [[nodiscard]] QPainterPath outline(double radius) const;
    [[nodiscard]] QRectF crownRect() const;
    [[nodiscard]] Tone tone() const;
    [[nodiscard]] QString stateIcon() const;
    void paintLease(QPainter &painter) const;
    void paintFrame(QPainter &painter) const;
    void paintInside(QPainter &painter, double ratio) const;
    void paintLeader(QPainter &painter) const;
    void paintLine(QPainter &painter, const MachineLine &line, const QRectF &rect, double ratio,
        bool isName) const;

    MachinePicture m_picture;
    QString m_name;
    QFont m_font;
    QFont m_nameFont;
    QFont m_wordFont;
    QPalette m_palette;
    std::vector<MachineLine> m_lines;
    std::vector<std::size_t> m_shown; ///< Of m_lines
    std::vector<QRectF> m_places; ///< Of m_shown, around (0, 0)
    double m_radius = 40;
    bool m_areWordsInside = true;
    bool m_areRolesWritten = true;
    double m_nameFactor = 1.1; ///< Of the size of the desktop's font
    double m_lease = -1;
    QString m_leaseWords;
    bool m_isChosen = false;
};

} // namespace clustd::monitor
