import { poll, read } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { plural, UNKNOWN, words } from '../format.js';
import { cluster } from '../live.js';
import {
  badge,
  card,
  empty,
  figures,
  heading,
  link,
  loaded,
  matches,
  muted,
  notice,
  search,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

const DELAY_MS = 10_000;
const EVERYONE = 'User:*';
/** Label, detail, tone and a warning. */
const MODES = {
  enforced: ['Enforced', 'a request needs an ACL that allows it'],
  logged: [
    'Logged only',
    'authorization.log.only=true',
    'warn',
    'This broker serves every request, and writes those that no ACL allows to its audit log.',
  ],
  open: [
    'Not enforced',
    'authorization.enable=false',
    'warn',
    'Every client that can connect to this broker may do everything, whatever the ACLs say. `balsa up --secure` creates a local cluster with logins and ACLs.',
  ],
};

/** Resolves to null if the principal lacks the right. */
const unlessDenied = (request) =>
  request.catch((error) => (error.reason === 'CLUSTER_AUTHORIZATION_FAILED' ? null : Promise.reject(error)));

async function readBrokerOptions() {
  const { brokerId } = cluster.data ?? (await read('ClusterService/GetCluster'));
  const request = { type: 'CONFIG_RESOURCE_TYPE_BROKER', name: String(brokerId) };
  const { options } = await read('ConfigService/DescribeConfigs', request);
  return Object.fromEntries(options.map(({ name, value }) => [name, value]));
}

/** A principal is unrestricted either as a super user or on an open broker, which only the options tell apart. */
async function readSession() {
  const { principal, restricted } = await read('SecurityService/GetPrincipal');
  const options = await unlessDenied(readBrokerOptions());
  const isSet = (name) => options?.[name] === 'true';
  const mode = isSet('authorization.log.only')
    ? 'logged'
    : restricted || isSet('authorization.enable')
      ? 'enforced'
      : 'open';
  const superUsers =
    options &&
    (options['super.users'] ?? '')
      .split(';')
      .map((name) => name.trim())
      .filter(Boolean);
  return { principal, restricted, mode, superUsers };
}

async function readRules(signal) {
  const { users } = await read('SecurityService/ListUsers', {}, { signal });
  const acls = [];
  let pageToken = '';
  do {
    const page = await read('SecurityService/ListAcls', { pageToken }, { signal });
    acls.push(...page.acls);
    pageToken = page.nextPageToken;
  } while (pageToken);
  const byPrincipal = Map.groupBy(acls, ({ principal }) => principal);
  for (const user of users) {
    user.principal = `User:${user.name}`;
    user.acls = byPrincipal.get(user.principal)?.length ?? 0;
  }
  return { users, acls };
}

const constant = (name) => words(name.replace(/^ACL_[A-Z]+_TYPE_/, ''));
const principalLink = (principal, text = principal) => link(reveal(text), 'access', { principal });
const textColumn = (label, text, cell = text) => ({ label, cell, sortBy: text });

function resourceName({ resourceType, resourceName: name, patternType }) {
  if (resourceType === 'ACL_RESOURCE_TYPE_CLUSTER') return muted(UNKNOWN);
  if (patternType === 'ACL_PATTERN_TYPE_PREFIXED') return [muted('starts with '), reveal(name)];
  return name === '*' ? muted('any') : reveal(name);
}

function summary({ principal, restricted, mode, superUsers }) {
  const [label, detail, tone, warning] = MODES[mode];
  const rights = restricted ? 'restricted by ACLs' : mode === 'enforced' ? 'a super user' : 'not restricted';
  return h(
    'section.card',
    { 'aria-label': 'Summary' },
    figures([
      ['You are', reveal(principal), rights],
      ['ACLs on this broker', label, detail, tone],
      ['Super users', superUsers?.length ?? UNKNOWN, superUsers && reveal(superUsers.join(', '))],
    ]),
    warning && notice('warn', warning),
  );
}

const denied = () =>
  empty(
    'You may not list users and ACLs',
    'That needs the right to describe the cluster. An administrator can grant it with `balsa acl add --principal User:NAME --operation describe --cluster`.',
  );

/** With the parameter `principal`, it shows only the ACLs that apply to that principal. */
export function accessPage(parameters, signal) {
  const selected = parameters.get('principal');
  const inputs = { filter: '' };
  const session = poll(readSession, { signal, delayMs: DELAY_MS });
  const rules = poll(() => unlessDenied(readRules(signal)), {
    signal,
    delayMs: () => DELAY_MS + (rules.data?.acls.length ?? 0),
  });
  const isSuperUser = (principal) => session.data?.superUsers?.includes(principal);
  const userList = table(
    [
      {
        ...textColumn(
          'User',
          ({ name }) => name,
          ({ name, principal }) => principalLink(principal, name),
        ),
        class: 'name',
      },
      {
        label: 'Role',
        cell: ({ principal }) => (isSuperUser(principal) ? badge('Super user', 'info') : muted(UNKNOWN)),
      },
      { label: 'Password mechanisms', cell: ({ mechanisms }) => mechanisms.join(', ') },
      numberColumn('Own ACLs', ({ acls }) => acls),
    ],
    10,
  );
  const aclList = table([
    {
      ...textColumn(
        'Principal',
        ({ principal }) => principal,
        ({ principal }) => principalLink(principal),
      ),
      class: 'name',
    },
    textColumn(
      'Permission',
      ({ permission }) => permission,
      ({ permission }) => badge(constant(permission), permission.endsWith('DENY') ? 'bad' : 'good'),
    ),
    textColumn('Operation', ({ operation }) => constant(operation)),
    textColumn('Resource', ({ resourceType }) => constant(resourceType)),
    { ...textColumn('Name', (acl) => acl.resourceName, resourceName), class: 'name' },
    { label: 'From host', cell: ({ host }) => (host === '*' ? muted('any') : host) },
  ]);

  function usersCard(users) {
    const rows = users.filter(({ principal }) => matches(principal, inputs));
    return card(
      plural(rows.length, 'user'),
      muted('Clients with a certificate or a token need no user.'),
      userList(
        rows,
        users.length ? empty('No user matches') : empty('No users', 'Create one with `balsa user set NAME`.'),
      ),
    );
  }

  function aclsCard(acls) {
    const rows = acls
      .filter(({ principal }) => !selected || principal === selected || principal === EVERYONE)
      .filter((acl) => matches(acl.principal, inputs) || matches(acl.resourceName, inputs));
    return card(
      plural(rows.length, 'ACL'),
      muted('A rule that denies overrides those that allow.'),
      isSuperUser(selected) && notice('info', 'This principal is a super user, so no ACL restricts it.'),
      aclList(rows, acls.length ? empty('No ACL matches') : empty('No ACLs', 'Add one with `balsa acl add`.')),
    );
  }

  return () => [
    heading(
      selected ? reveal(selected) : 'Users and ACLs',
      selected
        ? { parent: link('Users and ACLs', 'access'), detail: `Its own ACLs, and those for everyone (${EVERYONE}).` }
        : { detail: 'An ACL allows or denies one operation to a principal, the name under which a client logs in.' },
      rules.data && search('Filter by name', inputs),
    ),
    loaded(session, summary),
    loaded(rules, (data) => (data ? [!selected && usersCard(data.users), aclsCard(data.acls)] : denied())),
  ];
}
