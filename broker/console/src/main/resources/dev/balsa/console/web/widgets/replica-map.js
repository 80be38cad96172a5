// Each broker has a grid with one tile per partition, grouped by topic and at the same position on all brokers.
// The grids are canvases, because there may be thousands of tiles.
import { h, redraw } from '../dom.js';
import { count, partitionName, plural, words } from '../format.js';
import { mapLayout } from '../map-layout.js';
import { color } from '../theme.js';
import { href } from './basics.js';

export const LEGEND = {
  leader: 'Leader',
  follower: 'In sync',
  lagging: 'Lagging',
  learner: 'Learner',
  down: 'Unavailable',
  absent: 'No replica',
};
const KINDS = { IN_SYNC: 'follower', LAGGING: 'lagging', LEARNER: 'learner', NO_LEADER: 'lagging' };
const painted = new WeakMap();

/** Classifies a replica for its color. */
export function replicaKind(partition, replica) {
  if (!replica) return 'absent';
  return replica.brokerId === partition.leaderId && replica.state === 'IN_SYNC'
    ? 'leader'
    : (KINDS[replica.state] ?? 'down');
}

export function replicaText(partition, replica) {
  const state = replicaKind(partition, replica) === 'leader' ? 'Leader' : words(replica.state);
  return replica.lagEntries > 0 ? `${state}, ${plural(replica.lagEntries, 'entry', 'entries')} behind` : state;
}

export const legend = () =>
  h(
    'ul.legend',
    null,
    Object.entries(LEGEND).map(([kind, label]) => h('li', null, h('i', { class: kind }), label)),
  );

function paintLabel(context, { name, x, y, width }) {
  let text = name;
  for (let length = name.length - 1; length > 0 && context.measureText(text).width > width; length--) {
    text = `${name.slice(0, length)}…`;
  }
  context.fillText(text, x, y + 11);
}

function paint(canvas, brokerId, partitions, layout, highlighted) {
  const inputs = [layout, brokerId, highlighted, color('leader')];
  if (painted.get(canvas)?.every((input, i) => input === inputs[i])) return;
  painted.set(canvas, inputs);

  const { pitch, width, height, tiles, labels } = layout;
  const size = pitch - Math.ceil(pitch / 8);
  canvas.width = width * devicePixelRatio;
  canvas.height = height * devicePixelRatio;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext('2d');
  context.scale(devicePixelRatio, devicePixelRatio);
  context.font = `11px ${getComputedStyle(canvas).fontFamily}`;
  context.fillStyle = color('muted');
  labels.forEach((label) => paintLabel(context, label));
  partitions.forEach((partition, i) => {
    const { x, y } = tiles[i];
    context.fillStyle = color(
      replicaKind(
        partition,
        partition.replicas.find((replica) => replica.brokerId === brokerId),
      ),
    );
    context.beginPath();
    context.roundRect(x, y, size, size, size / 5);
    context.fill();
    if (i === highlighted) {
      context.strokeStyle = color('text');
      context.lineWidth = 2;
      context.strokeRect(x + 1, y + 1, size - 2, size - 2);
    }
  });
}

/** Creates the views of the grids and of their shared tooltip. */
export function replicaMap() {
  let hover = null;
  let layout = null;

  function layoutOf(canvas, topics) {
    const width = canvas.clientWidth;
    // The widths of equal columns may be rounded differently.
    if (layout?.topics !== topics || Math.abs(layout.width - width) > 1)
      layout = { topics, width, ...mapLayout(topics, width) };
    return layout;
  }

  function tileAt({ offsetX, offsetY, clientX, clientY }) {
    const covers = (start, position) => position >= start && position < start + layout.pitch;
    const index = layout.tiles.findIndex(({ x, y }) => covers(x, offsetX) && covers(y, offsetY));
    return index < 0 ? null : { index, x: clientX, y: clientY };
  }

  function setHover(tile) {
    if (tile?.index !== hover?.index) redraw();
    hover = tile;
  }

  const grid = (broker, { topics, partitions }) =>
    h('canvas.tiles', {
      role: 'img',
      'aria-label': `Broker ${broker.id} leads ${count(broker.leaders)} of its ${plural(broker.replicas, 'replica')}`,
      draw: (canvas) => paint(canvas, broker.id, partitions, layoutOf(canvas, topics), hover?.index),
      onmousemove: (event) => setHover(tileAt(event)),
      onmouseleave: () => setHover(null),
      onclick(event) {
        const partition = partitions[tileAt(event)?.index];
        if (partition) location.hash = href('topic', { name: partition.topic, partition: partition.partition });
      },
    });

  function tooltip(partitions) {
    const partition = partitions[hover?.index];
    if (!partition) return null;
    return h(
      'div.tooltip',
      { role: 'tooltip', style: { left: `${Math.min(hover.x + 14, innerWidth - 330)}px`, top: `${hover.y + 16}px` } },
      h('strong', null, partitionName(partition)),
      h('span.muted', null, ` term ${partition.leaderEpoch}`),
      h(
        'ul.legend',
        null,
        partition.replicas.map((replica) =>
          h(
            'li',
            null,
            h('i', { class: replicaKind(partition, replica) }),
            `Broker ${replica.brokerId}: ${replicaText(partition, replica)}`,
          ),
        ),
      ),
    );
  }

  return { grid, tooltip };
}
