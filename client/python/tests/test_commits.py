"""Checks the commits that a consumer without membership sends."""

import unittest
from unittest.mock import patch

from balsa import Consumer, TopicPartition
from balsa.v1.offset_pb2 import CommitOffsetsResponse


class CommitOrderTest(unittest.TestCase):
    def test_each_consumer_numbers_its_commits_under_an_id_of_its_own(self):
        with patch("balsa._consumer.Cluster") as cluster:
            request = cluster.return_value.request
            request.return_value = CommitOffsetsResponse()
            first, second = (Consumer("a:1", group="g", auto_commit_interval=None) for _ in range(2))
            for consumer in first, first, second:
                consumer.commit({TopicPartition("t", 0): 1})
        sent = [call.args[0] for call in request.call_args_list]
        self.assertEqual([1, 2, 1], [commit.commit_sequence for commit in sent])
        self.assertTrue(all(commit.committer_id > 0 for commit in sent))
        self.assertEqual(sent[0].committer_id, sent[1].committer_id)
        self.assertNotEqual(sent[1].committer_id, sent[2].committer_id)
