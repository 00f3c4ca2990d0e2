package io.ratiskv.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.junit.jupiter.api.Test;

class AddressBookTest {
  private static final List<Peer> OLD = List.of(at("n1", 1), at("n2", 2), at("n3", 3));
  private static final List<Peer> NEW = List.of(at("n1", 11), at("n2", 12), at("n3", 13));

  @Test
  void aClusterWithNewAddressesUsesOnlyThose() {
    AddressBook addresses = first(NEW, OLD);

    assertThat(addresses.current(stable(OLD))).containsExactlyInAnyOrderElementsOf(NEW);
    assertThat(addresses.atStart()).isEqualTo(NEW);
  }

  @Test
  void aClusterHasMovedEvenIfItsMembersTakeEachOthersAddresses() {
    List<Peer> shifted = List.of(at("n1", 2), at("n2", 3), at("n3", 4));

    assertThat(first(shifted, OLD).current(stable(OLD)))
        .containsExactlyInAnyOrderElementsOf(shifted);
  }

  @Test
  void theNamesInTheSettingStandForTheIdsOfRejoinedMembers() {
    List<Peer> stored = List.of(at("n1", 1), at("n2-2", 2), at("n3-3fa94c21", 3));

    assertThat(first(NEW, stored).current(stable(stored)))
        .containsExactlyInAnyOrder(at("n1", 11), at("n2-2", 12), at("n3-3fa94c21", 13));
  }

  @Test
  void aMovedServerDoesNotStartUnlessItsSettingListsEveryMember() {
    assertThatThrownBy(() -> first(NEW.subList(0, 2), OLD))
        .isExactlyInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("from 127.0.0.1:7001/127.0.0.1:7101", "it lacks n3.");
    assertThatThrownBy(() -> first(NEW.subList(0, 1), OLD)).hasMessageContaining("lacks n2, n3.");
  }

  @Test
  void aServerThatMovedAloneKeepsTheStoredAddresses() {
    AddressBook addresses = first(List.of(NEW.get(0), OLD.get(1)), OLD);

    assertThat(addresses.former()).contains(OLD.get(0));
    assertThat(addresses.hasClusterMoved()).isFalse();
    assertThat(addresses.current(stable(OLD))).containsExactlyInAnyOrderElementsOf(OLD);
  }

  @Test
  void anotherSpellingIsNoMoveEvenInAnOutdatedSetting() {
    AddressBook addresses = first(List.of(respelled(OLD.get(0))), OLD);

    assertThat(addresses.former()).isEmpty();
    assertThat(addresses.current(stable(OLD))).containsExactlyInAnyOrderElementsOf(OLD);
    // As a leader that removes itself, it still needs the others.
    List<Peer> rest = OLD.subList(1, 3);
    assertThat(addresses.all(joint(rest, OLD)).values()).containsExactlyInAnyOrderElementsOf(OLD);
    assertThat(addresses.current(stable(rest))).containsExactlyInAnyOrderElementsOf(rest);
  }

  @Test
  void aCopyIsRecognizedAlthoughItsHostResolvesItsOldNameToItself() {
    List<Peer> stored = List.of(respelled(NEW.get(0)), OLD.get(1), OLD.get(2));

    assertThat(first(NEW, stored).current(stable(stored))).containsExactlyInAnyOrderElementsOf(NEW);
    assertThat(first(List.of(NEW.get(0), NEW.get(1), OLD.get(2)), stored).former()).isEmpty();
  }

  @Test
  void anOutdatedSettingIsAllowedWhileTheStoredNameDoesNotResolve() {
    // A malformed address fails to resolve without a query to a name server.
    List<Peer> stored = List.of(new Peer("n1", "[n1]:7001", "[n1]:7101"), OLD.get(1));

    assertThat(first(List.of(OLD.get(0)), stored).current(stable(stored)))
        .containsExactlyInAnyOrderElementsOf(stored);
  }

  @Test
  void newClientAddressesAloneApplyIfTheSettingIsCompleteAndAreNeverRejected() {
    List<Peer> setting =
        OLD.stream()
            .map(each -> new Peer(each.id(), each.client().replace(":7", ":8"), each.raft()))
            .toList();

    AddressBook addresses = first(setting, OLD);
    addresses.reachedAt(OLD.get(0).raft());

    assertThat(addresses.hasClusterMoved()).isTrue();
    assertThat(first(setting.subList(0, 2), OLD).hasClusterMoved()).isFalse();
  }

  @Test
  void aMemberThatTheFirstChangeRemovesIsNotCalledAtItsOldAddress() {
    List<Peer> rest = NEW.subList(0, 2);
    assertThat(first(NEW, OLD).all(joint(rest, OLD)).values())
        .containsExactlyInAnyOrderElementsOf(NEW);

    AddressBook restarted = AddressBook.of(rest.get(0), rest, List.of(rest, OLD));
    assertThat(restarted.all(joint(rest, OLD)).get("n3")).matches(AddressBook::isUnknown);
  }

  @Test
  void addressesThatWereStoredAfterTheMoveApplyAgain() {
    List<Peer> later = List.of(NEW.get(0), NEW.get(1), at("n3-2", 23), at("n4", 14));
    assertThat(first(NEW, OLD).current(stable(later))).containsExactlyInAnyOrderElementsOf(later);

    List<Peer> setting = NEW.stream().map(AddressBookTest::respelled).toList();
    assertThat(first(setting, OLD).current(stable(later))).contains(at("n4", 14));
  }

  @Test
  void aLaggingCopyDoesNotLearnAnAddressOfTheOriginal() {
    List<Peer> grown = Stream.concat(OLD.stream(), Stream.of(at("n4", 4))).toList();

    assertThat(first(NEW, OLD).all(stable(grown)).get("n4")).matches(AddressBook::isUnknown);
  }

  @Test
  void membersThatAreAddedAfterTheServerHasCaughtUpKeepTheirAddresses() {
    AddressBook addresses = first(NEW, OLD);
    List<Peer> later = List.of(OLD.get(0), OLD.get(1), at("n3-2", 23), at("n4", 4));

    addresses.caughtUp(List.of(stable(OLD)));
    addresses.caughtUp(List.of(stable(later)));

    assertThat(addresses.current(stable(later)))
        .containsExactlyInAnyOrder(NEW.get(0), NEW.get(1), at("n3-2", 23), at("n4", 4));
  }

  @Test
  void theStoredAddressesApplyAgainOnceAPeerReachesTheServerAtItsOwn() {
    AddressBook addresses = first(NEW, OLD);
    RaftConfiguration members = stable(OLD);

    addresses.reachedAt(respelled(NEW.get(0)).raft());
    addresses.reachedAt(OLD.get(1).raft());
    assertThat(addresses.current(members)).containsExactlyInAnyOrderElementsOf(NEW);

    addresses.reachedAt(OLD.get(0).raft());
    assertThat(addresses.current(members)).containsExactlyInAnyOrderElementsOf(OLD);
  }

  @Test
  void aCopyThatItsOwnPeersReachIgnoresEarlierAndLaterCallsOfItsOriginal() {
    AddressBook addresses = first(NEW, OLD);

    addresses.reachedAt(OLD.get(0).raft());
    addresses.reachedAt(NEW.get(0).raft());
    addresses.reachedAt(OLD.get(0).raft());

    assertThat(addresses.current(stable(OLD))).containsExactlyInAnyOrderElementsOf(NEW);
  }

  @Test
  void aLaggingCopyWhoseNamesDidNotResolveFollowsItsSettingForRejoinedMembers() {
    Peer own = new Peer("n1", "[n1]:7001", "[n1]:7101");
    AddressBook addresses = first(NEW, List.of(own, OLD.get(1), OLD.get(2)));

    assertThat(addresses.current(stable(List.of(own, at("n2-2", 2), at("n3-2", 23)))))
        .containsExactlyInAnyOrder(NEW.get(0), at("n2-2", 12), at("n3-2", 13));
  }

  @Test
  void aCopyThatKeepsItsPeerNamesDoesNotReturnToTheOriginalsClientAddresses() {
    for (String name : List.of("localhost:7111", "[unresolved]:7111")) {
      List<Peer> stored = List.of(new Peer("n1", OLD.get(0).client(), name), OLD.get(1));
      AddressBook addresses = first(NEW, stored);

      addresses.reachedAt(name);

      assertThat(addresses.current(stable(stored))).isSubsetOf(NEW).hasSize(2);
    }
  }

  @Test
  void aServerWithTwoNamesThatDidNotResolveReturnsToThemToo() {
    List<Peer> stored = List.of(new Peer("n1", "[front]:7001", "[back]:7101"), OLD.get(1));
    AddressBook addresses = first(NEW, stored);

    addresses.reachedAt(NEW.get(0).raft());
    addresses.reachedAt("[back]:7101");

    assertThat(addresses.current(stable(stored))).containsExactlyInAnyOrderElementsOf(stored);
  }

  @Test
  void aServerWhoseStoredNameDidNotResolveReachesALaterMember() {
    List<Peer> stored = List.of(new Peer("n1", "[n1]:7001", "[n1]:7101"), OLD.get(1));
    List<Peer> grown = List.of(stored.get(0), stored.get(1), at("n4", 4));

    assertThat(first(NEW, stored).current(stable(grown)))
        .containsExactlyInAnyOrder(NEW.get(0), NEW.get(1), at("n4", 4));
  }

  @Test
  void aServerThatJoinsAMovedClusterFollowsItsSetting() {
    Peer self = at("n4", 14);
    AddressBook addresses = AddressBook.of(self, List.of(NEW.get(0), self), List.of());

    assertThat(addresses.current(stable(OLD)))
        .contains(NEW.get(0))
        .doesNotContainAnyElementsOf(OLD);
    List<Peer> added = List.of(NEW.get(0), NEW.get(1), self);
    assertThat(addresses.all(joint(added, OLD)).values())
        .containsAll(added)
        .doesNotContainAnyElementsOf(OLD);
  }

  @Test
  void aServerThatJoinsAnOrdinaryClusterUsesTheStoredAddresses() {
    Peer self = at("n4", 4);
    AddressBook addresses = AddressBook.of(self, List.of(OLD.get(0), self), List.of());

    assertThat(addresses.current(stable(OLD))).containsExactlyInAnyOrderElementsOf(OLD);
  }

  /** Starts the first server of a setting. */
  private static AddressBook first(List<Peer> setting, List<Peer> stored) {
    return AddressBook.of(setting.get(0), setting, List.of(stored));
  }

  private static Peer at(String id, int place) {
    return new Peer(id, "127.0.0.1:" + (7000 + place), "127.0.0.1:" + (7100 + place));
  }

  private static Peer respelled(Peer peer) {
    return new Peer(
        peer.id(),
        peer.client().replace("127.0.0.1", "localhost"),
        peer.raft().replace("127.0.0.1", "localhost"));
  }

  private static RaftConfiguration stable(List<Peer> members) {
    return joint(members, List.of());
  }

  private static RaftConfiguration joint(List<Peer> members, List<Peer> before) {
    return ServerImplUtils.newRaftConfiguration(
        raftPeers(members), List.of(), 1, raftPeers(before), List.of());
  }

  private static List<RaftPeer> raftPeers(List<Peer> members) {
    return members.stream().map(Peer::raftPeer).toList();
  }
}
