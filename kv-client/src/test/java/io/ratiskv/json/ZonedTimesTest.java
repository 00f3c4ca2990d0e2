package io.ratiskv.json;

import static io.ratiskv.json.BothJacksons.JACKSON_2;
import static io.ratiskv.json.BothJacksons.JACKSON_3;
import static io.ratiskv.json.BothJacksons.assertUpdate;
import static io.ratiskv.json.BothJacksons.codecs;
import static io.ratiskv.json.BothJacksons.json;
import static io.ratiskv.json.BothJacksons.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.ratiskv.client.Codec;
import io.ratiskv.internal.KeyEncoding;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.Test;

class ZonedTimesTest {
  private static final ZonedDateTime BERLIN =
      ZonedDateTime.parse("2026-05-01T00:30+02:00[Europe/Berlin]");

  record Meeting(
      OffsetDateTime booked, List<ZonedDateTime> starts, Map<ZonedDateTime, Integer> rooms) {
    static Meeting at(ZonedDateTime time) {
      return new Meeting(time.toOffsetDateTime(), List.of(time), Map.of(time, 1));
    }
  }

  @Test
  void aTimeKeepsItsOffsetAndRegionWhateverTheMappersZoneIs() {
    TimeZone tokyo = TimeZone.getTimeZone("Asia/Tokyo");
    ZonedDateTime repeatedHour = ZonedDateTime.parse("2026-10-25T02:30+02:00[Europe/Berlin]");
    List<ZonedDateTime> times =
        List.of(
            BERLIN.plusNanos(1),
            repeatedHour,
            repeatedHour.withLaterOffsetAtOverlap(),
            BERLIN.withFixedOffsetZone(),
            BERLIN.withYear(1850),
            ZonedDateTime.parse("2026-05-01T00:30Z"),
            ZonedDateTime.parse("2026-05-01T00:30Z[UTC]"));
    for (Codec<Meeting> codec :
        List.of(
            Jackson2Codec.of(JACKSON_2, Meeting.class),
            Jackson2Codec.of(JACKSON_2.copy().setTimeZone(tokyo), Meeting.class),
            Jackson3Codec.of(JACKSON_3, Meeting.class),
            Jackson3Codec.of(JACKSON_3.rebuild().defaultTimeZone(tokyo).build(), Meeting.class))) {
      for (ZonedDateTime time : times) {
        assertThat(codec.decode(codec.encode(Meeting.at(time)))).isEqualTo(Meeting.at(time));
      }
    }
    for (Codec<ZonedDateTime> codec : codecs(ZonedDateTime.class)) {
      assertThat(codec.decode(codec.encode(BERLIN))).hasToString(BERLIN.toString());
    }
  }

  @Test
  void anUpdateKeepsTheTextOfATimeAndReadsOneThatWasStoredAsANumber() {
    record Invoice(long cents, OffsetDateTime issued) {}
    String invoice = "{'cents':%d,'issued':'2026-05-01T00:30:00+02:00','tax':1}";
    for (Codec<Invoice> codec : codecs(Invoice.class)) {
      OffsetDateTime issued = codec.decode(json(invoice.formatted(1))).issued();
      assertUpdate(
          Invoice.class, invoice.formatted(1), new Invoice(2, issued), invoice.formatted(2));
      assertThat(codec.decode(json("{'cents':1,'issued':1777588200.000000000}")).issued())
          .hasToString("2026-04-30T22:30Z");
    }
  }

  record Formatted(
      @JsonFormat(pattern = "yyyy-MM-dd HH:mmXXX") ZonedDateTime pattern,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) OffsetDateTime number,
      @JsonFormat(without = JsonFormat.Feature.WRITE_DATES_WITH_ZONE_ID) ZonedDateTime noRegion,
      Instant instant,
      LocalDate date) {}

  @Test
  void otherTypesAndTheApplicationsFormatsAreWrittenAsTheMapperWritesThem() throws IOException {
    Formatted value =
        new Formatted(
            BERLIN, BERLIN.toOffsetDateTime(), BERLIN, BERLIN.toInstant(), BERLIN.toLocalDate());
    assertThat(codecs(Formatted.class))
        .map(codec -> text(codec.encode(value)))
        .containsExactly(
            text(JACKSON_2.writeValueAsBytes(value)), text(JACKSON_3.writeValueAsBytes(value)));
  }

  @Test
  void theApplicationsSerializerOrDeserializerKeepsTheMappersForm() throws IOException {
    var asYear =
        new JsonSerializer<ZonedDateTime>() {
          @Override
          public void serialize(ZonedDateTime time, JsonGenerator json, SerializerProvider provider)
              throws IOException {
            json.writeNumber(time.getYear());
          }
        };
    var fromNumber =
        new JsonDeserializer<ZonedDateTime>() {
          @Override
          public ZonedDateTime deserialize(JsonParser parser, DeserializationContext context)
              throws IOException {
            return Instant.ofEpochSecond(parser.getLongValue()).atZone(ZoneOffset.UTC);
          }
        };
    for (SimpleModule module :
        List.of(
            new SimpleModule().addSerializer(ZonedDateTime.class, asYear),
            new SimpleModule().addDeserializer(ZonedDateTime.class, fromNumber))) {
      ObjectMapper mapper = JACKSON_2.copy().registerModule(module);
      assertThat(Jackson2Codec.of(mapper, ZonedDateTime.class).encode(BERLIN))
          .isEqualTo(mapper.writeValueAsBytes(BERLIN));
    }
  }

  @Test
  void aKeyHasTheMappersOwnBytesAndEncodesToThemAgain() throws IOException {
    Meeting key = Meeting.at(BERLIN);
    List<byte[]> stored =
        List.of(JACKSON_2.writeValueAsBytes(key), JACKSON_3.writeValueAsBytes(key));
    List<Codec<Meeting>> codecs = codecs(Meeting.class);
    for (int i = 0; i < codecs.size(); i++) {
      Codec<Meeting> codec = codecs.get(i);
      for (Meeting same : List.of(key, codec.decode(stored.get(i)))) {
        assertThat(text(KeyEncoding.run(() -> codec.encode(same)))).isEqualTo(text(stored.get(i)));
      }
    }
  }

  @Test
  @SuppressWarnings("deprecation") // Only this kind of default typing covers final classes.
  void aTimeKeepsItsRegionIfTheMapperWritesATypeIdForEveryValue() {
    ObjectMapper mapper =
        new ObjectMapper()
            .findAndRegisterModules()
            .activateDefaultTyping(
                BasicPolymorphicTypeValidator.builder().allowIfSubType("java.time.").build(),
                ObjectMapper.DefaultTyping.EVERYTHING);
    Codec<ZonedDateTime> codec = Jackson2Codec.of(mapper, ZonedDateTime.class);
    ZonedDateTime time = ZonedDateTime.parse("2026-05-01T00:30+02:00[Europe/Berlin]");

    assertThat(codec.decode(codec.encode(time))).hasToString(time.toString());
  }
}
