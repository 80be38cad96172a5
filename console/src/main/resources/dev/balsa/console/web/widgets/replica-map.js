// Each broker has a grid with one tile per partition, at the same position on all brokers. The grids are canvases,
// because there may be tens of thousands of tiles.
import { h, redraw } from '../dom.js';
import { count, plural, words } from '../format.js';
import { color } from '../theme.js';
import { href } from './basics.js';

const MAX_PITCH = 22;
const MIN_PITCH = 3;
const LEGEND = {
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
  return replica.broker === partition.leader && replica.state === 'IN_SYNC'
    ? 'leader'
    : (KINDS[replica.state] ?? 'down');
}

export function replicaText(partition, replica) {
  const state = replicaKind(partition, replica) === 'leader' ? 'Leader' : words(replica.state);
  return replica.lag > 0 ? `${state}, ${plural(replica.lag, 'entry', 'entries')} behind` : state;
}

export const legend = () =>
  h(
    'ul.legend',
    null,
    Object.entries(LEGEND).map(([kind, label]) => h('li', null, h('i', { class: kind }), label)),
  );

function layout(width, tiles) {
  const preferredHeight = tiles > 1_000 ? 260 : 130;
  const pitch = Math.max(MIN_PITCH, Math.min(MAX_PITCH, Math.floor(Math.sqrt((width * preferredHeight) / tiles))));
  const columns = Math.max(1, Math.floor(width / pitch));
  return { pitch, columns, height: Math.ceil(tiles / columns) * pitch };
}

function paint(canvas, brokerId, partitions, highlighted) {
  const width = canvas.clientWidth;
  const inputs = [partitions, brokerId, width, highlighted, color('leader')];
  if (painted.get(canvas)?.every((input, i) => input === inputs[i])) return;
  painted.set(canvas, inputs);

  const { pitch, columns, height } = layout(width, partitions.length);
  const size = pitch - Math.ceil(pitch / 8);
  canvas.width = width * devicePixelRatio;
  canvas.height = height * devicePixelRatio;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext('2d');
  context.scale(devicePixelRatio, devicePixelRatio);
  partitions.forEach((partition, i) => {
    const [x, y] = [(i % columns) * pitch, Math.floor(i / columns) * pitch];
    context.fillStyle = color(
      replicaKind(
        partition,
        partition.replicas.find(({ broker }) => broker === brokerId),
      ),
    );
    if (pitch < 8) {
      context.fillRect(x, y, size, size);
    } else {
      context.beginPath();
      context.roundRect(x, y, size, size, size / 5);
      context.fill();
    }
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

  function tileAt(event, partitions) {
    const { pitch, columns } = layout(event.target.clientWidth, partitions.length);
    const column = Math.floor(event.offsetX / pitch);
    const index = Math.floor(event.offsetY / pitch) * columns + column;
    return column < columns && partitions[index] ? { index, x: event.clientX, y: event.clientY } : null;
  }

  function setHover(tile) {
    if (tile?.index !== hover?.index) redraw();
    hover = tile;
  }

  const grid = (broker, partitions) =>
    h('canvas.tiles', {
      role: 'img',
      'aria-label': `Broker ${broker.id} leads ${count(broker.leaders)} of its ${plural(broker.replicas, 'replica')}`,
      draw: (canvas) => paint(canvas, broker.id, partitions, hover?.index),
      onmousemove: (event) => setHover(tileAt(event, partitions)),
      onmouseleave: () => setHover(null),
      onclick(event) {
        const partition = partitions[tileAt(event, partitions)?.index];
        if (partition) location.hash = partitionHref(partition);
      },
    });

  function tooltip(partitions) {
    const partition = partitions[hover?.index];
    if (!partition) return null;
    return h(
      'div.tooltip',
      { role: 'tooltip', style: { left: `${Math.min(hover.x + 14, innerWidth - 330)}px`, top: `${hover.y + 16}px` } },
      h('strong', null, `${partition.topic}-${partition.number}`),
      h('span.muted', null, ` term ${partition.term}`),
      h(
        'ul.legend',
        null,
        partition.replicas.map((replica) =>
          h(
            'li',
            null,
            h('i', { class: replicaKind(partition, replica) }),
            `Broker ${replica.broker}: ${replicaText(partition, replica)}`,
          ),
        ),
      ),
    );
  }

  return { grid, tooltip };
}

export const partitionHref = ({ topic, number, internal }) =>
  href('topic', internal ? { name: topic } : { name: topic, partition: number });
