import { action, change, poll, read } from '../api.js';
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

/** A silent broker delays the list by this much. */
const LIST_TIMEOUT_MS = 1_500;
/** By the field of the Fault message. `parameter` is the field that holds the amount. */
const FAULTS = {
  pause: { label: 'Pause', effect: 'Suspends requests, Raft messages and fsyncs. Connections stay open.' },
  dropMessages: {
    label: 'Drop messages',
    effect: 'Drops Raft messages to and from all peers.',
    unit: '%',
    parameter: 'percent',
    amount: 100,
  },
  delayMessages: {
    label: 'Delay messages',
    effect: 'Delays outgoing Raft messages, preserving their order.',
    unit: 'ms',
    parameter: 'delayMs',
    amount: 200,
  },
  delaySyncs: {
    label: 'Slow disk',
    effect: 'Delays every fsync of the log store.',
    unit: 'ms',
    parameter: 'delayMs',
    amount: 300,
  },
  fillDisk: { label: 'Full disk', effect: 'Prevents log files from growing.' },
  offsetClock: {
    label: 'Shift clock',
    effect: 'Moves the wall clock forward or back.',
    unit: 'ms',
    parameter: 'offsetMs',
    amount: 60_000,
  },
  failSyncs: { label: 'Failed disk', effect: 'Fails the next fsync, which stops the broker.', isFatal: true },
  killSelf: { label: 'Kill', effect: 'Ends the process like kill -9. Nothing restarts it.', isFatal: true },
};

async function listFaults() {
  const list = ({ id: brokerId }) =>
    read('FaultService/ListFaults', { brokerId }, { timeoutMs: LIST_TIMEOUT_MS }).catch(({ message }) => ({
      faults: [],
      error: `the faults of broker ${brokerId} are unknown: ${message}`,
    }));
  return cluster.data?.faultInjection ? Promise.all(cluster.data.brokers.map(list)) : undefined;
}

function describe(fault) {
  const [[kind, fields]] = Object.entries(fault);
  const { label = kind, unit, parameter } = FAULTS[kind] ?? {};
  const { [parameter]: amount, peers } = fields;
  return [label, unit && `${amount} ${unit}`, peers?.length && `peers ${peers.join(' ')}`].filter(Boolean).join(', ');
}

export function faultsPage(_, signal) {
  const inputs = { kind: 'pause', broker: null, amount: '', seconds: '10' };
  const active = poll(listFaults, { signal, delayMs: 1_000 });
  const request = action();

  const send = (method, body, message) =>
    request.run(async () => {
      await change(`FaultService/${method}`, body);
      active.refresh();
      return message;
    });

  function inject() {
    const { kind, broker } = inputs;
    const isOwn = Number(broker) === cluster.data.brokerId;
    if (FAULTS[kind].isFatal && !confirm(`Stop broker ${broker}?${isOwn ? ' It serves this console.' : ''}`)) return;
    const { parameter } = FAULTS[kind];
    const fault = { [kind]: parameter ? { [parameter]: Number(inputs.amount) } : {} };
    send(
      'InjectFault',
      { brokerId: Number(broker), fault, leaseMs: 1_000 * inputs.seconds },
      `Injected into broker ${broker}: ${describe(fault)}.`,
    );
  }

  const list = table([
    { label: 'Broker', cell: ({ broker }) => `Broker ${broker}` },
    { label: 'Fault', cell: ({ fault }) => describe(fault) },
    numberColumn('Heals in', ({ leftMs }) => leftMs, duration),
    numberColumn('Operations affected', ({ strikes }) => strikes),
    {
      label: '',
      class: 'number',
      cell: ({ broker, id }) =>
        button('Heal', () =>
          send('HealFaults', { brokerId: broker, ids: [id] }, `Healed the fault of broker ${broker}.`),
        ),
    },
  ]);

  function choose(kind) {
    Object.assign(inputs, { kind, amount: String(FAULTS[kind].amount ?? '') });
  }

  function panel({ brokers, brokerId: servedBy }) {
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
          unit &&
            field(
              `Amount (${unit})`,
              input(inputs, 'amount', { type: 'number', min: inputs.kind !== 'offsetClock' && 1, required: true }),
            ),
          inputs.kind !== 'killSelf' &&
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
            responses.flatMap(({ brokerId: broker, faults }) => faults.map((fault) => ({ broker, ...fault }))),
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
