import { action, get, poll, post } from '../api.js';
import { h } from '../dom.js';
import { duration } from '../format.js';
import { cluster } from '../live.js';
import {
  button,
  card,
  empty,
  field,
  form,
  heading,
  input,
  loaded,
  notice,
  outcome,
  select,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

const FAULTS = {
  pause: { label: 'Pause', effect: 'Suspends requests, Raft messages and fsyncs. Connections stay open.' },
  'drop-messages': {
    label: 'Drop messages',
    effect: 'Drops Raft messages to and from all peers.',
    unit: '%',
    amount: 100,
  },
  'delay-messages': {
    label: 'Delay messages',
    effect: 'Delays outgoing Raft messages, preserving their order.',
    unit: 'ms',
    amount: 200,
  },
  'delay-syncs': { label: 'Slow disk', effect: 'Delays every fsync of the log store.', unit: 'ms', amount: 300 },
  'fill-disk': { label: 'Full disk', effect: 'Prevents log files from growing.' },
  'offset-clock': { label: 'Shift clock', effect: 'Moves the wall clock forward or back.', unit: 'ms', amount: 60_000 },
  'fail-syncs': { label: 'Failed disk', effect: 'Fails the next fsync, which stops the broker.', isFatal: true },
  kill: { label: 'Kill', effect: 'Ends the process like kill -9. Nothing restarts it.', isFatal: true },
};

function describe({ kind, amount, peers }) {
  const { label = kind, unit } = FAULTS[kind] ?? {};
  return [label, unit && `${amount} ${unit}`, peers?.length && `peers ${peers.join(' ')}`].filter(Boolean).join(', ');
}

export function faultsPage(_, signal) {
  const inputs = { kind: 'pause', broker: null, amount: '', seconds: '10' };
  const active = poll(() => get('faults'), { signal, delayMs: 1_000 });
  const request = action();

  const change = (path, parameters, body, message) =>
    request.run(async () => {
      await post(path, parameters, body);
      active.refresh();
      return message;
    });

  function inject() {
    const { kind, broker } = inputs;
    const isOwn = Number(broker) === cluster.data.servedBy;
    if (FAULTS[kind].isFatal && !confirm(`Stop broker ${broker}?${isOwn ? ' It serves this console.' : ''}`)) return;
    const fault = { kind, amount: Number(inputs.amount) };
    change(
      'faults/inject',
      { broker, leaseMs: 1_000 * inputs.seconds },
      fault,
      `Injected into broker ${broker}: ${describe(fault)}.`,
    );
  }

  const list = table([
    { label: 'Broker', cell: ({ broker }) => `Broker ${broker}` },
    { label: 'Fault', cell: ({ fault }) => describe(fault) },
    numberColumn('Heals in', ({ remainingMs }) => remainingMs, duration),
    numberColumn('Operations affected', ({ hits }) => hits),
    {
      label: '',
      class: 'number',
      cell: ({ broker, id }) =>
        button('Heal', () => change('faults/heal', { broker, id }, {}, `Healed the fault of broker ${broker}.`)),
    },
  ]);

  function choose(kind) {
    Object.assign(inputs, { kind, amount: String(FAULTS[kind].amount ?? '') });
  }

  function panel({ brokers, servedBy }) {
    inputs.broker ??= brokers.find(({ id, alive }) => alive && id !== servedBy)?.id ?? servedBy;
    const { unit, isFatal } = FAULTS[inputs.kind];
    return [
      card(
        'Inject a fault',
        null,
        h(
          'div.choices',
          { role: 'group', 'aria-label': 'Fault' },
          Object.entries(FAULTS).map(([kind, { label, effect }]) =>
            button([h('strong', null, label), h('span', null, effect)], () => choose(kind), {
              'aria-pressed': String(kind === inputs.kind),
            }),
          ),
        ),
        form(
          'toolbar',
          inject,
          field(
            'Target',
            select(
              'Target',
              brokers.map(({ id, alive }) => [id, `Broker ${id}${alive ? '' : ' (unreachable)'}`]),
              inputs.broker,
              (id) => (inputs.broker = id),
            ),
          ),
          unit && field(`Amount (${unit})`, input(inputs, 'amount', { type: 'number', required: true })),
          inputs.kind !== 'kill' &&
            field('Duration (s)', input(inputs, 'seconds', { type: 'number', min: 1, max: 3_600, required: true })),
          h('button', { class: isFatal ? 'danger' : 'primary', disabled: request.isRunning }, 'Inject'),
        ),
        outcome(request),
      ),
      card(
        'Active faults',
        null,
        loaded(active, (responses) => [
          h(
            'div',
            null,
            responses.filter(({ error }) => error).map(({ error }) => notice('warn', error)),
          ),
          list(
            responses.flatMap(({ broker, value = [] }) => value.map((fault) => ({ broker, ...fault }))),
            empty('No active faults'),
          ),
        ]),
      ),
    ];
  }

  return () => [
    heading('Faults', { detail: 'Disturb a broker, then watch the overview. Faults heal when their duration ends.' }),
    loaded(cluster, (data) =>
      data.faultInjection
        ? panel(data)
        : empty('Fault injection is off', 'Start a test cluster with `balsa up --config fault.injection.enable=true`.'),
    ),
  ];
}
