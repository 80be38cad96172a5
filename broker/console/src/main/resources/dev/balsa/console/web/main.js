import { h, mount, redraw } from './dom.js';
import { capitalize, clock } from './format.js';
import { cluster } from './live.js';
import { accessPage } from './pages/access.js';
import { backupsPage } from './pages/backups.js';
import { brokerPage, brokersPage } from './pages/brokers.js';
import { electionsPage } from './pages/elections.js';
import { faultsPage } from './pages/faults.js';
import { groupPage, groupsPage } from './pages/groups.js';
import { mirrorPage, mirrorsPage } from './pages/mirrors.js';
import { overviewPage } from './pages/overview.js';
import { partitionsPage } from './pages/partitions.js';
import { recordPage } from './pages/record.js';
import { queuePage, queuesPage } from './pages/queues.js';
import { topicPage } from './pages/topic.js';
import { topicsPage } from './pages/topics.js';
import { transactionPage, transactionsPage } from './pages/transactions.js';
import { setTheme, theme } from './theme.js';
import { badge, empty, href, notice, segments } from './widgets/basics.js';

// A page is a function of the URL's parameters and of a signal that aborts when the user leaves. It returns its view.
const SECTIONS = [
  { label: 'Overview', pages: { '': overviewPage }, icon: 'M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z' },
  {
    label: 'Topics',
    pages: { topics: topicsPage, topic: topicPage, record: recordPage },
    icon: 'M2 4h12M2 8h12M2 12h8',
  },
  { label: 'Partitions', pages: { partitions: partitionsPage }, icon: 'M2 3h12v10H2zM6 3v10M10 3v10' },
  { label: 'Groups', pages: { groups: groupsPage, group: groupPage }, icon: 'M1.5 8H6M14 3H9.5L6 8l3.5 5H14M6 8h8' },
  { label: 'Queues', pages: { queues: queuesPage, queue: queuePage }, icon: 'M2 4v8M5.5 4v8M9 8h5.5M12 5l2.5 3-2.5 3' },
  {
    label: 'Transactions',
    pages: { transactions: transactionsPage, transaction: transactionPage },
    icon: 'M2 5h11l-3-3M14 11H3l3 3',
  },
  {
    label: 'Brokers',
    pages: { brokers: brokersPage, broker: brokerPage },
    icon: 'M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h.1M4.5 11.25h.1',
  },
  {
    label: 'Users and ACLs',
    pages: { access: accessPage },
    icon: 'M3 7.5h10V14H3zM5 7.5V5a3 3 0 0 1 6 0v2.5M8 10v1.5',
  },
  { label: 'Backups', pages: { backups: backupsPage }, icon: 'M2 3h12v3H2zM3 6v7.5h10V6M6.5 9h3' },
  { label: 'Mirrors', pages: { mirrors: mirrorsPage, mirror: mirrorPage }, icon: 'M6 6h8v8H6zM3.5 10H2V2h8v1.5' },
  { label: 'Elections', pages: { elections: electionsPage }, icon: 'M3.5 14V2.5h9L10.5 6l2 3.5h-9' },
  {
    label: 'Faults',
    pages: { faults: faultsPage },
    icon: 'M9 1.5L3 9h4.5L7 14.5 13 7H8.5z',
    isShown: () => cluster.data?.faultInjection,
  },
];

let current;

function navigate() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?');
  const section = SECTIONS.find(({ pages }) => Object.hasOwn(pages, path));
  current?.leaving.abort();
  const leaving = new AbortController();
  const view = section
    ? section.pages[path](new URLSearchParams(query), leaving.signal)
    : () => empty('No such page', 'Choose one from the navigation.');
  current = { section, view, leaving, key: location.hash };
  document.title = `${section?.label ?? 'Not found'} · Balsa`;
  scrollTo(0, 0);
  redraw();
}

function navigation() {
  const links = SECTIONS.filter(({ isShown = () => true }) => isShown()).map((section) =>
    h(
      'a',
      { href: href(Object.keys(section.pages)[0]), 'aria-current': section === current.section && 'page' },
      h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: section.icon })),
      section.label,
    ),
  );
  return h('nav', { 'aria-label': 'Pages' }, links);
}

function status() {
  if (cluster.error || !cluster.data) return badge(cluster.error ? 'Health unknown' : 'Connecting', 'neutral');
  return cluster.data.problems.length ? badge('Unhealthy', 'bad') : badge('Healthy', 'good');
}

function view() {
  const isStale = Boolean(cluster.error && cluster.data);
  return [
    h(
      'aside',
      null,
      h('a.brand', { href: href('') }, h('img', { src: 'logo.svg', alt: '' }), 'Balsa'),
      navigation(),
      h(
        'footer',
        null,
        h('div', { role: 'status' }, status()),
        cluster.data && h('p', null, `Served by broker ${cluster.data.brokerId}`),
        segments(
          'Theme',
          [
            ['system', 'Auto'],
            ['light', 'Light'],
            ['dark', 'Dark'],
          ],
          theme(),
          setTheme,
        ),
      ),
    ),
    h(
      'div.content',
      null,
      isStale &&
        notice('bad', `${capitalize(cluster.error.message)}. This page shows the state at ${clock(cluster.loadedAt)}.`),
      h('main', { key: current.key, class: isStale && 'stale' }, current.view()),
    ),
  ];
}

addEventListener('hashchange', navigate);
addEventListener('resize', redraw);
navigate();
mount(document.getElementById('app'), view);
