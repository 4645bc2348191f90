package com.example.tickets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.jsonPath;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.http.MediaType;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.ResultActions;
import org.springframework.transaction.annotation.Transactional;

@SpringBootTest
@AutoConfigureMockMvc
@Transactional
class ConcertControllerTest {
    @Autowired
    private MockMvc mvc;

    @Autowired
    private ConcertRepository concerts;

    @Autowired
    private TicketRepository tickets;

    @Test
    void showsAConcert() throws Exception {
        Concert concert = concerts.save(new Concert("Requiem", 3));

        mvc.perform(get("/concerts/{id}", concert.getId()))
                .andExpect(status().isOk())
                .andExpect(jsonPath("$.seatsLeft").value(3));
    }

    @Test
    void sellsATicket() throws Exception {
        Concert concert = concerts.save(new Concert("Requiem", 3));

        buy(concert).andExpect(status().isCreated()).andExpect(jsonPath("$.customer").value("ada"));

        assertThat(concert.getSeatsLeft()).isEqualTo(2);
        assertThat(tickets.count()).isEqualTo(1);
    }

    @Test
    void refusesWhenSoldOut() throws Exception {
        Concert concert = concerts.save(new Concert("Requiem", 0));

        buy(concert).andExpect(status().isConflict());

        assertThat(tickets.count()).isZero();
    }

    private ResultActions buy(Concert concert) throws Exception {
        return mvc.perform(post("/concerts/{id}/tickets", concert.getId())
                .contentType(MediaType.APPLICATION_JSON)
                .content("{\"customer\": \"ada\"}"));
    }
}
