import { action, change, poll, read } from '../api.js';
import { h } from '../dom.js';
import { plural } from '../format.js';
import { formatOption, parseOption } from '../units.js';
import {
  badge,
  button,
  card,
  checkbox,
  empty,
  field,
  form,
  input,
  loaded,
  matches,
  muted,
  outcome,
  prose,
  search,
} from './basics.js';
import { table } from './table.js';

const COMMON = [
  'retention.ms',
  'retention.bytes',
  'cleanup.policy',
  'compression.type',
  'max.message.bytes',
  'segment.bytes',
  'segment.ms',
];
/** The options whose change can delete records. */
const DESTRUCTIVE = ['retention.ms', 'retention.bytes', 'cleanup.policy'];

const isSet = ({ source }) => source === 'OPTION_SOURCE_TOPIC';
const rank = ({ name }) => (COMMON.includes(name) ? COMMON.indexOf(name) : COMMON.length);

/** A user without DESCRIBE_CONFIGS may still read the values. */
async function describeOptions(request) {
  try {
    return await read('ConfigService/DescribeConfigs', request);
  } catch (error) {
    if (error.reason !== 'TOPIC_AUTHORIZATION_FAILED') throw error;
    const { configs, defaultConfigs } = await read('TopicService/GetTopic', { name: request.name, allowStale: true });
    const entries = (values, source) =>
      Object.entries(values).map(([name, value]) => ({ name, value, source, documentation: '', readOnly: true }));
    return {
      options: [...entries(configs, 'OPTION_SOURCE_TOPIC'), ...entries(defaultConfigs, 'OPTION_SOURCE_DEFAULT')],
    };
  }
}

/** Creates the view that shows and changes the options of a topic. */
export function topicOptions({ name: topic, internal }, signal) {
  const request = { type: 'CONFIG_RESOURCE_TYPE_TOPIC', name: topic };
  const described = poll(() => describeOptions(request), { signal, delayMs: 5_000 });
  const inputs = { filter: '', showAll: false };
  const saving = action();
  let edit = null;

  /** Without `text`, it resets the option. */
  const save = ({ name, synonyms }, text) =>
    saving.run(async () => {
      const isReset = text === undefined;
      const value = isReset ? synonyms.find((synonym) => !isSet(synonym))?.value : parseOption(name, text);
      const shown = value === undefined ? 'its default' : formatOption(name, value) || 'empty';
      const question = `Set ${name} of ${topic} to ${shown}? Records that it no longer retains are deleted permanently.`;
      if (DESTRUCTIVE.includes(name) && !confirm(question)) return null;
      const changes = [{ name, value, operation: isReset ? 'OPERATION_DELETE' : 'OPERATION_SET' }];
      await change('ConfigService/AlterConfigs', { ...request, changes });
      edit = null;
      described.refresh();
      return `Set \`${name}\` to ${shown}.`;
    });

  function value(option) {
    const { name, value = '' } = option;
    if (edit?.name !== name) return h('span', { title: value }, formatOption(name, value) || muted('empty'));
    return form(
      'controls',
      () => save(option, edit.text),
      input(edit, 'text', { 'aria-label': name, size: 10 }),
      h('button.primary', { disabled: saving.isRunning }, 'Save'),
      button('Cancel', () => (edit = null)),
    );
  }

  function actions(option) {
    const { name, value = '', readOnly } = option;
    if (internal || readOnly || edit?.name === name) return null;
    return [
      isSet(option) && button('Reset', () => save(option), { 'aria-label': `Reset ${name}` }),
      button('Edit', () => (edit = { name, text: formatOption(name, value) }), { 'aria-label': `Edit ${name}` }),
    ];
  }

  const list = table([
    {
      label: 'Option',
      class: 'name',
      cell: ({ name, documentation }) => [
        h('div.data', null, name),
        h('small.muted.optional', null, prose(documentation)),
      ],
    },
    { label: 'Value', cell: value },
    {
      label: 'Source',
      class: 'optional',
      cell: (option) => (isSet(option) ? badge('Set on the topic', 'info') : muted('Default')),
    },
    { label: '', class: 'actions', cell: actions },
  ]);
  const isShown = (option) =>
    inputs.filter ? matches(option.name, inputs) : inputs.showAll || isSet(option) || COMMON.includes(option.name);

  return () =>
    card(
      'Options',
      [checkbox('All options', inputs, 'showAll'), search('Filter options', inputs)],
      outcome(saving),
      loaded(described, ({ options }) =>
        list(
          options.filter(isShown).sort((a, b) => rank(a) - rank(b)),
          empty('No option matches'),
        ),
      ),
    );
}

/** Creates the view of the form that adds partitions. It takes their current number. */
export function addPartitionsForm(name, onAdded) {
  const inputs = { total: '' };
  const adding = action();

  function add() {
    const partitions = Number(inputs.total);
    if (!confirm(`Grow ${name} to ${plural(partitions, 'partition')}? This cannot be undone.`)) return;
    adding.run(async () => {
      await change('TopicService/AddPartitions', { name, partitions });
      inputs.total = '';
      onAdded();
      return `The topic now has ${plural(partitions, 'partition')}.`;
    });
  }

  return (current) =>
    card(
      'Add partitions',
      muted('Keys then map to other partitions, and existing records stay where they are.'),
      form(
        'toolbar',
        add,
        field('New total', input(inputs, 'total', { type: 'number', min: current + 1, required: true })),
        h('button', { disabled: adding.isRunning }, 'Add partitions'),
      ),
      outcome(adding),
    );
}
