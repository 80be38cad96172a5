import { h } from '../dom.js';
import { heading, link } from '../widgets/basics.js';
import { recordDetail } from '../widgets/record-detail.js';

/** With `topicId`, a link never shows a record of a later topic with the same name. */
export function recordPage(parameters) {
  const { topic = '', topicId, partition = 0, offset = 0 } = Object.fromEntries(parameters);
  const detail = recordDetail({ topic, topicId, partition, offset });
  return () => [
    heading(
      `Partition ${partition}, offset ${offset}`,
      { parent: link(topic, 'topic', { name: topic }) },
      link('Browse from here', 'topic', { name: topic, partition, offset }),
    ),
    h('section.card.padded', null, detail()),
  ];
}
