import { action, change } from '../api.js';
import { h } from '../dom.js';
import { parseOption } from '../units.js';
import { button, card, choice, field, form, input, notice, outcome } from './basics.js';

const POLICIES = [
  ['', 'Default'],
  ['delete', 'Delete'],
  ['compact', 'Compact'],
  ['compact,delete', 'Compact and delete'],
];

/** Creates the view of the form for a new topic. Empty inputs leave the choice to the brokers. */
export function createTopicForm(onCreated, onClose) {
  const inputs = { name: '', partitions: '', replicationFactor: '' };
  const options = { 'retention.ms': '', 'retention.bytes': '', 'cleanup.policy': '' };
  const creating = action();
  let warnings = [];

  const create = () =>
    creating.run(async () => {
      warnings = [];
      const name = inputs.name.trim();
      const chosen = Object.entries(options).filter(([, text]) => text.trim());
      ({ warnings } = await change('TopicService/CreateTopic', {
        name,
        partitions: Number(inputs.partitions),
        replicationFactor: Number(inputs.replicationFactor),
        configs: Object.fromEntries(chosen.map(([option, text]) => [option, parseOption(option, text)])),
      }));
      inputs.name = '';
      onCreated();
      return `Created topic ${name}.`;
    });

  const number = (name) => input(inputs, name, { type: 'number', min: 1, placeholder: 'Default' });
  return () =>
    card(
      'New topic',
      button('Close', onClose),
      form(
        'toolbar',
        create,
        field('Name', input(inputs, 'name', { required: true }), 'grow'),
        field('Partitions', number('partitions')),
        field('Replication factor', number('replicationFactor')),
        field('Retention time', input(options, 'retention.ms', { placeholder: 'e.g. 7 d', size: 11 })),
        field('Size per partition', input(options, 'retention.bytes', { placeholder: 'e.g. 10 GiB', size: 11 })),
        choice('Cleanup policy', options, 'cleanup.policy', POLICIES),
        h('button.primary', { disabled: creating.isRunning }, 'Create'),
      ),
      outcome(creating),
      warnings.map((warning) => notice('warn', warning)),
    );
}
